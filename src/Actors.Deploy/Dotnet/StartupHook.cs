using System.Collections;
using System.Data.Common;
using System.Diagnostics;
using System.Net.Sockets;
using System.Reflection;

/// <summary>
/// Runs inside of a user's program, before its <c>Main</c>. As EF Core's own tools do, it waits until the program has built its host.
/// It then applies the migrations of all contexts, or only checks their databases, and ends the process.
/// The user's SDK compiles this file, so it must stay valid C# 12.
/// </summary>
internal static class StartupHook
{
    /// <summary>Names a file that must exist first. Prestart tasks run at the same time, and another one may still be filling the volume.</summary>
    public const string AfterVariable = "ACTORS_MIGRATE_AFTER";

    /// <summary>If it is set, nothing is changed, and the result is a line that begins with one of the following words.</summary>
    public const string CheckVariable = "ACTORS_CHECK_DATABASES";
    public const string Works = "actors-check-works:";
    public const string Fails = "actors-check-fails:";
    public const string Skipped = "actors-check-skipped:";

    private const int MostReported = 100;
    private const long CheckMemoryBytes = 80 * 1024 * 1024;

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(45);

    private static bool IsCheck => Environment.GetEnvironmentVariable(CheckVariable) is not null;

    public static void Initialize()
    {
        if (IsCheck)
            LimitCheck();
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
            if (IsCheck)
                Check(databases);
            databases = databases.FindAll(database => database.HasMigrations);
            if (databases.Count == 0)
                Console.Error.WriteLine("The program registers no DbContext that has migrations. Set migrate = false for its service in deploy.hcl.");
            var isDone = databases.Count > 0 && databases.TrueForAll(database => database.TryMigrate());
            Report(databases);
            Environment.Exit(isDone ? 0 : 1);
        }
        catch (Exception e)
        {
            if (IsCheck)
                EndCheck(Skipped, Summarize(e));

            // The program must not catch it and go on.
            Console.Error.WriteLine(e);
            Environment.Exit(1);
        }
    }

    // The check shares the memory limit of the running service.
    private static void LimitCheck()
    {
        GC.Collect();
        var memory = GC.GetGCMemoryInfo();
        if (memory.HighMemoryLoadThresholdBytes - memory.MemoryLoadBytes < CheckMemoryBytes)
            EndCheck(Skipped, "The service has too little free memory");
        _ = Task.Delay(CheckTimeout).ContinueWith(_ => EndCheck(Skipped, "The check took too long"), TaskScheduler.Default);
    }

    private static void Check(List<Database> databases)
    {
        if (databases.Count == 0)
            EndCheck(Skipped, "");
        var problem = databases.Select(database => database.FindProblem()).FirstOrDefault(found => found is not null);
        EndCheck(problem is null ? Works : Fails, problem ?? "");
    }

    private static void EndCheck(string result, string reason)
    {
        Console.WriteLine($"\n{result}{reason}");
        Environment.Exit(0);
    }

    private static string Summarize(Exception e) => e.GetBaseException().Message.Split('\n')[0].Trim();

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
            select new Database(type.Name, Read(type, "Database", context), context);
        return databases.Where(database => database.IsRelational).ToList();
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
    private sealed class Database(string name, object facade, object context)
    {
        /// <summary>A database that has just started may not accept connections yet.</summary>
        private static readonly TimeSpan ConnectWithin = TimeSpan.FromMinutes(1);

        /// <summary>A program may create its tables in the background, after it has opened its port.</summary>
        private static readonly TimeSpan TablesWithin = TimeSpan.FromSeconds(5);

        private readonly Type _relational = FindRelational("RelationalDatabaseFacadeExtensions");

        public bool IsRelational => (bool)Call("IsRelational")!;

        public bool HasMigrations => List("GetMigrations").Count > 0;

        private bool IsSqlite => Read(facade.GetType(), "ProviderName", facade) is "Microsoft.EntityFrameworkCore.Sqlite";

        /// <returns>Null: the database answers, and has all tables of the model.</returns>
        public string? FindProblem()
        {
            var queries = ListTableQueries();
            var waited = Stopwatch.StartNew();
            var problem = TryQueries(queries);
            for (; problem is not null && waited.Elapsed < TablesWithin; problem = TryQueries(queries))
                Thread.Sleep(TimeSpan.FromSeconds(1));
            return problem is null ? null : $"{name}: {problem}";
        }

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
                Console.Error.WriteLine($"Cannot migrate the database of {name}: {Summarize(e)}");
                return false;
            }
        }

        private static bool IsTransient(Exception? e) =>
            e is not null && (e is DbException { IsTransient: true } or SocketException || IsSqlServerStarting(e) || IsTransient(e.InnerException));

        // SqlClient does not implement IsTransient (dotnet/SqlClient#649). The numbers mean: timeout, connection closed, in recovery, upgrading.
        private static bool IsSqlServerStarting(Exception e) =>
            e.GetType().Name == "SqlException" && Read(e.GetType(), "Number", e) is -2 or 0 or 233 or 921 or 922 or 18401;

        private static Type FindRelational(string type) =>
            Type.GetType($"Microsoft.EntityFrameworkCore.{type}, Microsoft.EntityFrameworkCore.Relational", throwOnError: true)!;

        private bool CanConnect() => (bool)facade.GetType().GetMethod("CanConnect")!.Invoke(facade, null)!;

        // A type without a key usually holds the result of raw SQL, and has no table.
        private List<string> ListTableQueries()
        {
            var accessor = facade.GetType().GetInterface("IInfrastructure`1")!;
            var syntaxType = FindRelational("Storage.ISqlGenerationHelper");
            var syntax = ((IServiceProvider)Read(accessor, "Instance", facade)).GetService(syntaxType);
            var delimit = syntaxType.GetMethod("DelimitIdentifier", [typeof(string), typeof(string)])!;
            var entities = Read(facade.GetType().Assembly.GetType("Microsoft.EntityFrameworkCore.DbContext")!, "Model", context);
            var model = FindRelational("RelationalModelExtensions").GetMethod("GetRelationalModel")!.Invoke(null, [entities])!;
            var named = FindRelational("Metadata.ITableBase");
            var queries =
                from table in ((IEnumerable)Read(FindRelational("Metadata.IRelationalModel"), "Tables", model)).Cast<object>()
                where Read(FindRelational("Metadata.ITable"), "PrimaryKey", table) is not null
                select $"SELECT 1 FROM {delimit.Invoke(syntax, [Read(named, "Name", table), Read(named, "Schema", table)])} WHERE 1 = 0";
            return queries.ToList();
        }

        private string? TryQueries(List<string> queries)
        {
            try
            {
                var connection = (DbConnection)Call("GetDbConnection")!;
                if (IsSqlite && connection.ConnectionString.Contains("memory", StringComparison.OrdinalIgnoreCase))
                    return null;

                // Opening the file would create it.
                if (IsSqlite && !CanConnect())
                    return $"The file {connection.DataSource} does not exist, or cannot be opened";
                Call("OpenConnection");
                foreach (var query in queries)
                    Call("ExecuteSqlRaw", (typeof(string), query), (typeof(object[]), Array.Empty<object>()));
                return null;
            }
            catch (Exception e)
            {
                return Summarize(e);
            }
        }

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
            if (IsSqlite && CanConnect())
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
