using System.Collections;
using System.Data;
using System.Data.Common;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Reflection;
using System.Text.RegularExpressions;

/// <summary>
/// Runs inside of a user's program, before its <c>Main</c>. As EF Core's own tools do, it waits until the program has built its host.
/// It then applies the migrations of all contexts, or only checks the program, and ends the process.
/// The user's SDK compiles this file, so it must stay valid C# 12.
/// </summary>
internal static class StartupHook
{
    /// <summary>Names a file that must exist first. Prestart tasks run at the same time, and another one may still be filling the volume.</summary>
    public const string AfterVariable = "ACTORS_MIGRATE_AFTER";

    /// <summary>If it is set, the program has no migrations, and each empty database gets the tables of its model.</summary>
    public const string CreateVariable = "ACTORS_MIGRATE_FROM_MODEL";

    /// <summary>If it is set, nothing is changed. Its value names the run of the task, under which a passed check is recorded.</summary>
    public const string CheckVariable = "ACTORS_CHECK_DATABASES";

    /// <summary>If it is set, the record of a passed check is the answer.</summary>
    public const string ReuseVariable = "ACTORS_CHECK_REUSE";

    /// <summary>If it is set, the program goes on until it would start to listen, so that its routes are known.</summary>
    public const string RoutesVariable = "ACTORS_CHECK_ROUTES";

    /// <summary>If it is set, the check ends before any code of the program runs.</summary>
    public const string WithoutProgramVariable = "ACTORS_CHECK_WITHOUT_PROGRAM";

    /// <summary>Asks whether a database has tables: the assembly and name of a <c>DbConnection</c>, and the variable with its string.</summary>
    public const string TablesVariable = "ACTORS_CHECK_TABLES";

    // The result of a check is a line that begins with one of these words.
    public const string Works = "actors-check-works:";
    public const string Fails = "actors-check-fails:";
    public const string Skipped = "actors-check-skipped:";

    // Further lines have what it has seen.
    public const string DataSource = "actors-check-file:";
    public const string NoTables = "actors-check-no-tables:";
    public const string InMemory = "actors-check-in-memory:";
    public const string Unreachable = "actors-check-unreachable:";
    public const string Setting = "actors-check-setting:";
    public const string PendingMigrations = "actors-check-pending:";
    public const string LacksMemory = "actors-check-lacks-memory:";
    public const string Route = "actors-check-route:";
    public const string PathBase = "actors-check-path-base:";
    public const string RoutesEnd = "actors-check-routes-end:";

    private const int MostReported = 100;
    private const long CheckMemoryBytes = 80 * 1024 * 1024;

    /// <summary>A program may create its tables in the background, after it has opened its port.</summary>
    private static readonly TimeSpan TablesWithin = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(45);
    private static readonly List<string> Lines = [];
    private static readonly SortedSet<string> DataSources = new(StringComparer.Ordinal);

    private static bool IsCheck => Variable(CheckVariable) is not null;

    private static bool CreatesTables => Variable(CreateVariable) is not null;

    private static bool WantsRoutes => IsCheck && Variable(RoutesVariable) is not null;

    private static string RecordPath => $"{Variable("NOMAD_ALLOC_DIR")}/tmp/actors-check-{Variable(CheckVariable)}";

    public static void Initialize()
    {
        if (IsCheck)
            BeginCheck();
        while (Variable(AfterVariable) is { } file && !File.Exists(file))
            Thread.Sleep(TimeSpan.FromMilliseconds(100));
        DiagnosticListener.AllListeners.Subscribe(new Observer<DiagnosticListener>(listener =>
        {
            if (listener.Name == "Microsoft.Extensions.Hosting")
                listener.Subscribe(new Observer<KeyValuePair<string, object?>>(OnEvent));
        }));
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name);

    private static void OnEvent(KeyValuePair<string, object?> happened)
    {
        try
        {
            if (happened.Key == "HostBuilding" && WantsRoutes)
                RouteReader.AddTo(happened.Value!);
            if (happened.Key != "HostBuilt")
                return;
            var services = CreateScope((IServiceProvider)Read(Find("Hosting.IHost", "Hosting.Abstractions"), "Services", happened.Value!));
            if (IsCheck)
                Check(services);
            else
                Migrate(FindDatabases(services).FindAll(database => database.IsRelational && (database.HasMigrations || CreatesTables)));
        }
        catch (Exception e)
        {
            if (IsCheck)
            {
                Say(Unreachable, e.ToString());
                EndCheck(Skipped, Summarize(e));
            }

            // The program must not catch it and go on.
            Console.Error.WriteLine(e);
            Environment.Exit(1);
        }
    }

    private static void Migrate(List<Database> databases)
    {
        if (databases.Count == 0)
        {
            Console.Error.WriteLine(
                "The program registers no DbContext that has migrations. Call AddDbContext, or create the tables yourself and set migrate = false.");
        }

        var isDone = databases.Count > 0 && databases.TrueForAll(database => database.TryMigrate());
        Report(databases);
        Environment.Exit(isDone ? 0 : 1);
    }

    private static void BeginCheck()
    {
        TryUseFiles(() => AddDataSources(File.ReadAllLines(ReportPath("databases")).Where(File.Exists)));
        TryUseFiles(() => AddDataSources(OpenFiles.ListDatabases()));
        if (Variable(ReuseVariable) is not null && File.Exists(RecordPath))
        {
            Console.Write(File.ReadAllText(RecordPath));
            Environment.Exit(0);
        }

        var runsProgram = Variable(WithoutProgramVariable) is null;
        var tables = Variable(TablesVariable)?.Split(' ', 3);
        if (!runsProgram && tables is null)
            EndCheck(Skipped, "");

        // The check shares the memory limit of the running service. If memory runs out, this process is the one to be killed.
        TryUseFiles(() => File.Delete(RecordPath));
        TryUseFiles(() => File.WriteAllText("/proc/self/oom_score_adj", "1000"));
        GC.Collect();
        var memory = GC.GetGCMemoryInfo();
        if (memory.HighMemoryLoadThresholdBytes - memory.MemoryLoadBytes < CheckMemoryBytes)
        {
            Say(LacksMemory, "");
            EndCheck(Skipped, "The service has too little free memory");
        }

        _ = Task.Delay(CheckTimeout).ContinueWith(_ => EndCheck(Skipped, "The check took too long"), TaskScheduler.Default);
        if (tables is not null)
            CheckTables(tables[0], tables[1], tables[2]);
        if (!runsProgram)
            EndCheck(Skipped, "");
    }

    // The node lets no update drop these files.
    private static void AddDataSources(IEnumerable<string> files)
    {
        // Without a root of its own, the task has this folder at another path.
        var local = $"{Variable("NOMAD_TASK_DIR") ?? "/local"}/";
        foreach (var file in files.Where(DataSources.Add))
            Say(DataSource, file.StartsWith(local, StringComparison.Ordinal) ? $"/local/{file[local.Length..]}" : file);
        TryUseFiles(() => File.WriteAllText(ReportPath("databases"), string.Join('\n', DataSources)));
    }

    private static void CheckTables(string assembly, string typeName, string variable)
    {
        try
        {
            var type = Assembly.Load(assembly).GetExportedTypes().First(exported => exported.Name == typeName);
            using var connection = (DbConnection)Activator.CreateInstance(type, Variable(variable))!;
            connection.Open();
            using var count = connection.CreateCommand();
            count.CommandText = "SELECT COUNT(*) FROM INFORMATION_SCHEMA.TABLES "
                + "WHERE TABLE_SCHEMA NOT IN ('pg_catalog', 'information_schema', 'performance_schema', 'mysql', 'sys')";
            for (var waited = Stopwatch.StartNew(); count.ExecuteScalar() is 0 or 0L; Thread.Sleep(TimeSpan.FromSeconds(1)))
            {
                if (waited.Elapsed > TablesWithin)
                    EndCheck(NoTables, variable);
            }
        }
        catch (Exception e)
        {
            EndCheck(Skipped, Summarize(e));
        }
    }

    private static void Check(IServiceProvider services)
    {
        var databases = FindDatabases(services);
        var problems = databases.ConvertAll(database => database.FindProblem(services));
        problems.Add(FindRedisProblem(services));
        if (problems.Find(problem => problem is not null) is { } first)
            EndCheck(Fails, first);
        Say(databases.Exists(database => database.IsRelational) ? Works : Skipped, "");
        if (!WantsRoutes)
            PassCheck();
    }

    // Programs connect to Redis with the first request that needs it.
    private static string? FindRedisProblem(IServiceProvider services)
    {
        if (Type.GetType("StackExchange.Redis.IConnectionMultiplexer, StackExchange.Redis") is not { } multiplexer)
            return null;
        try
        {
            var cacheType = Type.GetType("Microsoft.Extensions.Caching.Distributed.IDistributedCache, Microsoft.Extensions.Caching.Abstractions");
            if (cacheType is not null && services.GetService(cacheType) is { } cache && cache.GetType().Name.Contains("Redis"))
                cacheType.GetMethod("Get")!.Invoke(cache, ["actors-check"]);
            if (services.GetService(multiplexer) is not { } connection || (bool)Read(multiplexer, "IsConnected", connection))
                return null;
            Say(Unreachable, multiplexer.FullName!);
            return "Redis: The server does not answer";
        }
        catch (Exception e)
        {
            Say(Unreachable, multiplexer.FullName!);
            return $"Redis: {Summarize(e).Split(". ")[0]}";
        }
    }

    private static void Say(string word, string text)
    {
        var line = word + text.ReplaceLineEndings(" ");
        lock (Lines)
            Lines.Add(line);
        Console.WriteLine($"\n{line}");
    }

    private static void PassCheck()
    {
        TryUseFiles(() => File.WriteAllLines(RecordPath, Lines));
        Environment.Exit(0);
    }

    private static void EndCheck(string result, string reason)
    {
        Say(result, reason);
        Environment.Exit(0);
    }

    private static void TryUseFiles(Action use)
    {
        try
        {
            use();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The check has its result also on a full disk, and without the files of other users.
        }
    }

    private static string ReportPath(string kind) => $"{Variable("NOMAD_ALLOC_DIR")}/data/{Variable("NOMAD_TASK_NAME")}.{kind}";

    private static string Summarize(Exception e) => e.GetBaseException().Message.Split('\n')[0].Trim();

    private static IServiceProvider CreateScope(IServiceProvider root)
    {
        var factory = Find("DependencyInjection.IServiceScopeFactory", "DependencyInjection.Abstractions");
        var scope = factory.GetMethod("CreateScope")!.Invoke(root.GetService(factory), null)!;
        return (IServiceProvider)Read(Find("DependencyInjection.IServiceScope", "DependencyInjection.Abstractions"), "ServiceProvider", scope);
    }

    private static List<Database> FindDatabases(IServiceProvider services)
    {
        if (Type.GetType("Microsoft.EntityFrameworkCore.DbContextOptions, Microsoft.EntityFrameworkCore") is not { } options)
            return [];
        var all = ((IEnumerable)services.GetService(typeof(IEnumerable<>).MakeGenericType(options))!).Cast<object>();
        var databases =
            from type in all.Select(one => (Type)Read(options, "ContextType", one)).Distinct()
            let context = services.GetService(type) ?? throw new InvalidOperationException($"{type.Name} is registered only under another type.")
            select new Database(type.Name, Read(type, "Database", context), context);
        var registered = databases.ToList();
        return registered.Count > 0 ? registered : CreateDatabases(options.Assembly);
    }

    // A context that has only a constructor without parameters configures itself, and the program creates it in the same way.
    private static List<Database> CreateDatabases(Assembly entities)
    {
        var contextType = entities.GetType("Microsoft.EntityFrameworkCore.DbContext")!;
        var program = Assembly.GetEntryAssembly()!;
        var libraries = program.GetReferencedAssemblies().Where(name => !Regex.IsMatch(name.Name!, @"^(System|Microsoft)\b")).Select(Assembly.Load);
        var databases =
            from assembly in libraries.Append(program)
            where assembly.GetReferencedAssemblies().Any(name => name.Name == entities.GetName().Name)
            from type in assembly.GetTypes()
            where type.IsSubclassOf(contextType) && !type.IsAbstract && !type.IsGenericType
            where type.GetConstructors() is [var only] && only.GetParameters().Length == 0
            let context = Activator.CreateInstance(type)!
            select new Database(type.Name, Read(contextType, "Database", context), context);
        return databases.ToList();
    }

    // The node passes the file on to the region.
    private static void Report(List<Database> databases)
    {
        try
        {
            var applied = string.Join(',', databases.SelectMany(database => database.List("GetAppliedMigrations").TakeLast(MostReported)));
            File.WriteAllText(ReportPath("migrations"), applied);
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
        private const string Extensions = "RelationalDatabaseFacadeExtensions";

        /// <summary>A database that has just started may not accept connections yet.</summary>
        private static readonly TimeSpan ConnectWithin = TimeSpan.FromMinutes(1);

        public bool IsRelational => Type.GetType(RelationalName(Extensions)) is not null && (bool)Call("IsRelational")!;

        public bool HasMigrations => List("GetMigrations").Count > 0;

        private string Provider => $"{Read(facade.GetType(), "ProviderName", facade)}";

        private bool IsSqlite => Provider == "Microsoft.EntityFrameworkCore.Sqlite";

        /// <returns>Null: the database answers, and has all tables and columns of the model.</returns>
        public string? FindProblem(IServiceProvider services)
        {
            var isRelational = IsRelational;
            if (Provider == "Microsoft.EntityFrameworkCore.InMemory" || (IsSqlite && HasOption("memory")))
            {
                Say(InMemory, name);
                return null;
            }

            if (!isRelational)
                return null;
            var keys = FindSettings(services, (string?)Call("GetConnectionString"));
            var queries = ListTableQueries();
            var waited = Stopwatch.StartNew();
            var problem = TryQueries(queries);
            for (; problem is not null && waited.Elapsed < TablesWithin; problem = TryQueries(queries))
                Thread.Sleep(TimeSpan.FromSeconds(1));

            var connection = (DbConnection)Call("GetDbConnection")!;
            if (IsSqlite && connection.DataSource.Length > 0 && !HasOption("readonly"))
                AddDataSources([Path.GetFullPath(connection.DataSource)]);

            if (problem is null)
                return null;
            if (connection.State != ConnectionState.Open)
            {
                Say(Unreachable, Provider);
                keys.ForEach(key => Say(Setting, key));
            }

            if (connection.State == ConnectionState.Open ? !HasMigrations || List("GetPendingMigrations").Count > 0 : IsSqlite)
                Say(PendingMigrations, name);
            return $"{name}: {problem}";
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

                if (!HasMigrations)
                    facade.GetType().GetMethod("EnsureCreated")!.Invoke(facade, BindingFlags.DoNotWrapExceptions, null, null, null);
                Console.WriteLine(HasMigrations ? $"The database of {name} is up to date." : $"The database of {name} has tables.");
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

        private static string RelationalName(string type) => $"Microsoft.EntityFrameworkCore.{type}, Microsoft.EntityFrameworkCore.Relational";

        private static Type FindRelational(string type) => Type.GetType(RelationalName(type), throwOnError: true)!;

        /// <summary>The keys of the configuration that have a value.</summary>
        private static List<string> FindSettings(IServiceProvider services, string? value)
        {
            var type = Find("Configuration.IConfiguration", "Configuration.Abstractions");
            var list = Find("Configuration.ConfigurationExtensions", "Configuration.Abstractions").GetMethod("AsEnumerable", [type])!;
            var settings = (IEnumerable<KeyValuePair<string, string?>>)list.Invoke(null, [services.GetService(type)])!;
            return settings.Where(setting => !string.IsNullOrEmpty(value) && setting.Value == value).Select(setting => setting.Key).ToList();
        }

        /// <summary>Whether the connection string of SQLite has a mode, which may also stand in the place of the file.</summary>
        private bool HasOption(string mode) =>
            Regex.IsMatch(((DbConnection)Call("GetDbConnection")!).ConnectionString, $@"mode\s*=\s*{mode}|:{mode}:", RegexOptions.IgnoreCase);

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
                let columns = ((IEnumerable)Read(named, "Columns", table)).Cast<object>().Select(Qualify)
                let source = delimit.Invoke(syntax, [Read(named, "Name", table), Read(named, "Schema", table)])
                select $"SELECT {string.Join(", ", columns)} FROM {source} t WHERE 1 = 0";
            return queries.ToList();

            // SQLite takes an unknown name without a table for a string.
            string Qualify(object column) => $"t.{delimit.Invoke(syntax, [Read(FindRelational("Metadata.IColumnBase"), "Name", column), null])}";
        }

        private string? TryQueries(List<string> queries)
        {
            try
            {
                // Opening the file would create it.
                if (IsSqlite && !CanConnect())
                    return $"The file {((DbConnection)Call("GetDbConnection")!).DataSource} does not exist, or cannot be opened";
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
            var found = FindRelational(Extensions).GetMethod(method, [facade.GetType(), .. arguments.Select(argument => argument.Type)])!;
            return found.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [facade, .. arguments.Select(argument => argument.Value)], null);
        }
    }

    /// <summary>The files that the task's other processes have open. A pool keeps the connections of any library open for minutes.</summary>
    private static class OpenFiles
    {
        private static readonly string[] TaskVariables = ["NOMAD_ALLOC_ID", "NOMAD_TASK_NAME"];

        public static List<string> ListDatabases()
        {
            var files = new List<string>();
            foreach (var process in Directory.GetDirectories("/proc").Where(folder => int.TryParse(Path.GetFileName(folder), out _)))
                TryUseFiles(() => files.AddRange(IsOfTask(process) ? ListWritable(process) : []));
            var databases = new List<string>();
            foreach (var file in files.Distinct())
                TryUseFiles(() => databases.AddRange(IsSqlite(file) ? [file] : []));
            return databases;
        }

        private static bool IsOfTask(string process)
        {
            var variables = File.ReadAllText($"{process}/environ").Split('\0');
            return Array.TrueForAll(TaskVariables, name => Array.IndexOf(variables, $"{name}={Variable(name)}") >= 0);
        }

        private static List<string> ListWritable(string process)
        {
            var files = new List<string>();
            foreach (var link in new DirectoryInfo($"{process}/fd").GetFiles())
            {
                TryUseFiles(() =>
                {
                    // The last octal digit of the flags is the mode of access, and 2 is O_RDWR.
                    var isWritable = Regex.IsMatch(File.ReadAllText($"{process}/fdinfo/{link.Name}"), @"flags:\s*\d*2\n");
                    if (isWritable && link.LinkTarget is { } file && file.StartsWith('/'))
                        files.Add(file);
                });
            }

            return files;
        }

        // A device or a pipe has no length, and reading it could block.
        private static bool IsSqlite(string file)
        {
            var expected = "SQLite format 3\0"u8;
            if (new FileInfo(file).Length < expected.Length)
                return false;
            using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            Span<byte> header = stackalloc byte[expected.Length];
            return RandomAccess.Read(handle, header, 0) == header.Length && header.SequenceEqual(expected);
        }
    }

    /// <summary>A startup filter of ASP.NET Core. It lets the program describe its pipeline, and ends the process before a port is opened.</summary>
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    private class RouteReader : DispatchProxy
    {
        private const int MostRoutes = 500;

        public static void AddTo(object hostBuilder)
        {
            var configure = Find("Hosting.IHostBuilder", "Hosting.Abstractions").GetMethod("ConfigureServices")!;
            configure.Invoke(hostBuilder, [new Action<object, object>((_, services) => AddToServices(services))]);
        }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => new Action<object>(builder =>
        {
            ((Delegate)args![0]!).DynamicInvoke(builder);
            var type = FindWeb("Builder.IApplicationBuilder", "Http.Abstractions");
            var pipeline = (Delegate)type.GetMethod("Build")!.Invoke(builder, null)!;
            var sourceType = FindWeb("Routing.EndpointDataSource", "Routing");
            var source = ((IServiceProvider)Read(type, "ApplicationServices", builder)).GetService(sourceType);
            var endpoints = source is null ? [] : ((IEnumerable)Read(sourceType, "Endpoints", source)).Cast<object>();
            foreach (var route in endpoints.Select(FindRoute).OfType<string>().Distinct().Take(MostRoutes))
                Say(Route, route);
            SayPathBases(pipeline, pipeline.GetType(), []);
            Say(RoutesEnd, "");
            PassCheck();
        });

        private static Type FindWeb(string type, string assembly) =>
            Type.GetType($"Microsoft.AspNetCore.{type}, Microsoft.AspNetCore.{assembly}", throwOnError: true)!;

        // Background services must not run twice.
        private static void AddToServices(object services)
        {
            var descriptor = Find("DependencyInjection.ServiceDescriptor", "DependencyInjection.Abstractions");
            var hosted = Find("Hosting.IHostedService", "Hosting.Abstractions");
            var workers = ((IEnumerable)services).Cast<object>().Where(service => hosted.Equals(Read(descriptor, "ServiceType", service)))
                .Where(service => (Read(descriptor, "ImplementationType", service) as Type)?.Name != "GenericWebHostService");
            foreach (var worker in workers.ToList())
                services.GetType().GetMethod("Remove")!.Invoke(services, [worker]);
            var filter = FindWeb("Hosting.IStartupFilter", "Hosting.Abstractions");
            var reader = descriptor.GetConstructor([typeof(Type), typeof(object)])!.Invoke([filter, Create(filter, typeof(RouteReader))]);
            services.GetType().GetMethod("Insert")!.Invoke(services, [0, reader]);
        }

        // A fallback answers every path, and so says nothing.
        private static string? FindRoute(object endpoint)
        {
            var type = endpoint.GetType();
            if (type.Name != "RouteEndpoint" || Read(type, "Order", endpoint) is int.MaxValue)
                return null;
            var pattern = Read(type, "RoutePattern", endpoint);
            var values = (IReadOnlyDictionary<string, object?>)Read(pattern.GetType(), "RequiredValues", pattern);
            var text = $"{Read(pattern.GetType(), "RawText", pattern)}".TrimStart('~', '/');

            // One conventional route stands for all controllers.
            return "/" + Regex.Replace(text, @"\{(\w+)[^}]*\}", part => values.GetValueOrDefault(part.Groups[1].Value) as string ?? part.Value);
        }

        // Each middleware has the next one in a field, or its closure has.
        private static void SayPathBases(object step, Type delegateType, HashSet<object> seen)
        {
            var owner = (step as Delegate)?.Target ?? step;
            if (!seen.Add(owner))
                return;
            var isClosure = owner.GetType().Name.Contains('<');
            var fields = owner.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
            foreach (var value in fields.Select(member => member.GetValue(owner)).OfType<object>())
            {
                if (owner.GetType().Name == "UsePathBaseMiddleware" && value.GetType().Name == "PathString")
                    Say(PathBase, $"{value}");
                else if (isClosure || value.GetType() == delegateType)
                    SayPathBases(value, delegateType, seen);
            }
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
