using System.Collections;
using System.Data.Common;
using System.Diagnostics;
using System.Net.Sockets;
using System.Reflection;

/// <summary>
/// Runs inside of a user's program, before its <c>Main</c>. As EF Core's own tools do, it waits until the program has built its host.
/// It then applies the migrations of all contexts and ends the process. The user's SDK compiles this file, so it must stay valid C# 12.
/// </summary>
internal static class StartupHook
{
    /// <summary>Names a file that must exist first. Prestart tasks run at the same time, and another one may still be filling the volume.</summary>
    public const string AfterVariable = "ACTORS_MIGRATE_AFTER";

    private const int MostReported = 100;

    public static void Initialize()
    {
        while (Environment.GetEnvironmentVariable(AfterVariable) is { } file && !File.Exists(file))
            Thread.Sleep(TimeSpan.FromMilliseconds(100));
        DiagnosticListener.AllListeners.Subscribe(new Observer<DiagnosticListener>(listener =>
        {
            if (listener.Name == "Microsoft.Extensions.Hosting")
                listener.Subscribe(new Observer<KeyValuePair<string, object?>>(OnEvent));
        }));
    }

    private static void OnEvent(KeyValuePair<string, object?> happened)
    {
        if (happened.Key != "HostBuilt")
            return;
        try
        {
            var databases = FindDatabases((IServiceProvider)Read(Find("Hosting.IHost", "Hosting.Abstractions"), "Services", happened.Value!));
            if (databases.Count == 0)
                Console.Error.WriteLine("The program registers no DbContext that has migrations. Set migrate = false for its service in deploy.hcl.");
            var isDone = databases.Count > 0 && databases.TrueForAll(database => database.TryMigrate());
            Report(databases);
            Environment.Exit(isDone ? 0 : 1);
        }
        catch (Exception e)
        {
            // The program must not catch it and go on.
            Console.Error.WriteLine(e);
            Environment.Exit(1);
        }
    }

    private static List<Database> FindDatabases(IServiceProvider root)
    {
        var factory = Find("DependencyInjection.IServiceScopeFactory", "DependencyInjection.Abstractions");
        var scope = factory.GetMethod("CreateScope")!.Invoke(root.GetService(factory), null)!;
        var services = (IServiceProvider)Read(Find("DependencyInjection.IServiceScope", "DependencyInjection.Abstractions"), "ServiceProvider", scope);
        var options = Type.GetType("Microsoft.EntityFrameworkCore.DbContextOptions, Microsoft.EntityFrameworkCore", throwOnError: true)!;
        var all = ((IEnumerable)services.GetService(typeof(IEnumerable<>).MakeGenericType(options))!).Cast<object>();
        var databases =
            from type in all.Select(one => (Type)Read(options, "ContextType", one)).Distinct()
            let context = services.GetService(type) ?? throw new InvalidOperationException($"{type.Name} is registered only under another type.")
            select new Database(type.Name, Read(type, "Database", context));
        return databases.Where(database => database.HasMigrations).ToList();
    }

    // The node passes the file on to the region.
    private static void Report(List<Database> databases)
    {
        try
        {
            var applied = string.Join(',', databases.SelectMany(database => database.List("GetAppliedMigrations").TakeLast(MostReported)));
            var folder = Environment.GetEnvironmentVariable("NOMAD_ALLOC_DIR");
            File.WriteAllText($"{folder}/data/{Environment.GetEnvironmentVariable("NOMAD_TASK_NAME")}.migrations", applied);
        }
        catch (Exception e)
        {
            // Without a report, the region assumes that they may have been applied.
            Console.WriteLine($"Cannot report the applied migrations: {e.Message}");
        }
    }

    private static Type Find(string type, string assembly) =>
        Type.GetType($"Microsoft.Extensions.{type}, Microsoft.Extensions.{assembly}", throwOnError: true)!;

    private static object Read(Type type, string property, object instance) => type.GetProperty(property)!.GetValue(instance)!;

    /// <param name="facade">The property <c>Database</c> of a context.</param>
    private sealed class Database(string name, object facade)
    {
        /// <summary>A database that has just started may not accept connections yet.</summary>
        private static readonly TimeSpan ConnectWithin = TimeSpan.FromMinutes(1);

        private readonly Type _relational =
            Type.GetType("Microsoft.EntityFrameworkCore.RelationalDatabaseFacadeExtensions, Microsoft.EntityFrameworkCore.Relational", throwOnError: true)!;

        public bool HasMigrations => (bool)Call("IsRelational")! && List("GetMigrations").Count > 0;

        public List<string> List(string method) => ((IEnumerable<string>)Call(method)!).ToList();

        /// <returns>False: it failed, and the last line of standard error says why.</returns>
        public bool TryMigrate()
        {
            try
            {
                var pending = WaitForPending();
                Unlock();
                if (pending.Count > 0)
                {
                    Console.WriteLine($"Applying {string.Join(", ", pending)}");
                    Call("SetCommandTimeout", (typeof(int?), 0));
                    Call("Migrate");
                }

                Console.WriteLine($"The database of {name} is up to date.");
                return true;
            }
            catch (Exception e)
            {
                Console.Error.WriteLine(e);
                Console.Error.WriteLine($"Cannot migrate the database of {name}: {e.GetBaseException().Message.Split('\n')[0].Trim()}");
                return false;
            }
        }

        private static bool IsTransient(Exception? e) =>
            e is not null && (e is DbException { IsTransient: true } or SocketException || IsTransient(e.InnerException));

        private List<string> WaitForPending()
        {
            for (var waited = Stopwatch.StartNew(); ; Thread.Sleep(TimeSpan.FromSeconds(1)))
            {
                try
                {
                    return List("GetPendingMigrations");
                }
                catch (Exception e) when (IsTransient(e) && waited.Elapsed < ConnectWithin)
                {
                    Console.WriteLine($"Waiting for the database of {name}: {e.GetBaseException().Message}");
                }
            }
        }

        // In SQLite, the lock of EF Core is a row, which a killed process leaves behind. No other process migrates this file now.
        private void Unlock()
        {
            var isSqlite = Read(facade.GetType(), "ProviderName", facade) is "Microsoft.EntityFrameworkCore.Sqlite";
            if (isSqlite && (bool)facade.GetType().GetMethod("CanConnect")!.Invoke(facade, null)!)
                Call("ExecuteSqlRaw", (typeof(string), "DROP TABLE IF EXISTS __EFMigrationsLock"), (typeof(object[]), Array.Empty<object>()));
        }

        private object? Call(string method, params (Type Type, object Value)[] arguments)
        {
            var found = _relational.GetMethod(method, [facade.GetType(), .. arguments.Select(argument => argument.Type)])!;
            return found.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [facade, .. arguments.Select(argument => argument.Value)], null);
        }
    }

    private sealed class Observer<T>(Action<T> next) : IObserver<T>
    {
        public void OnNext(T value) => next(value);

        public void OnError(Exception error)
        {
        }

        public void OnCompleted()
        {
        }
    }
}
