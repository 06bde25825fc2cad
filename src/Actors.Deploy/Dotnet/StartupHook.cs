using System.Collections;
using System.Diagnostics;
using System.Reflection;

/// <summary>
/// Runs inside of a user's program, before its <c>Main</c>. As EF Core's own tools do, it waits until the program has built its host.
/// It then applies the migrations of all contexts and ends the process. The user's SDK compiles this file, so it must stay valid C# 12.
/// </summary>
internal static class StartupHook
{
    /// <summary>Names a file that must exist first. Prestart tasks run at the same time, and another one may still be filling the volume.</summary>
    public const string AfterVariable = "ACTORS_MIGRATE_AFTER";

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
            var count = Migrate((IServiceProvider)Read(Find("Hosting.IHost", "Hosting.Abstractions"), "Services", happened.Value!));
            if (count == 0)
                Console.Error.WriteLine("The program registers no DbContext that has migrations. Set migrate = false for its service in deploy.hcl.");
            Environment.Exit(count == 0 ? 1 : 0);
        }
        catch (Exception e)
        {
            // The program must not catch it and go on.
            Console.Error.WriteLine(e is TargetInvocationException { InnerException: { } cause } ? cause : e);
            Environment.Exit(1);
        }
    }

    private static int Migrate(IServiceProvider root)
    {
        var factory = Find("DependencyInjection.IServiceScopeFactory", "DependencyInjection.Abstractions");
        var scope = factory.GetMethod("CreateScope")!.Invoke(root.GetService(factory), null)!;
        var services = (IServiceProvider)Read(Find("DependencyInjection.IServiceScope", "DependencyInjection.Abstractions"), "ServiceProvider", scope);
        var options = Type.GetType("Microsoft.EntityFrameworkCore.DbContextOptions, Microsoft.EntityFrameworkCore", throwOnError: true)!;
        var relational = Type.GetType("Microsoft.EntityFrameworkCore.RelationalDatabaseFacadeExtensions, Microsoft.EntityFrameworkCore.Relational", true)!;
        var all = ((IEnumerable)services.GetService(typeof(IEnumerable<>).MakeGenericType(options))!).Cast<object>();

        var count = 0;
        foreach (var type in all.Select(one => (Type)Read(options, "ContextType", one)).Distinct())
        {
            var context = services.GetService(type) ?? throw new InvalidOperationException($"{type.Name} is registered only under another type.");
            var database = Read(type, "Database", context);
            object? Call(string method) => relational.GetMethod(method, [database.GetType()])!.Invoke(null, [database]);
            if (!(bool)Call("IsRelational")! || !((IEnumerable<string>)Call("GetMigrations")!).Any())
                continue;
            Call("Migrate");
            Console.WriteLine($"The database of {type.Name} is up to date.");
            count++;
        }

        return count;
    }

    private static Type Find(string type, string assembly) =>
        Type.GetType($"Microsoft.Extensions.{type}, Microsoft.Extensions.{assembly}", throwOnError: true)!;

    private static object Read(Type type, string property, object instance) => type.GetProperty(property)!.GetValue(instance)!;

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
