using System.Collections;
using System.Reflection;
using System.Runtime.Loader;

namespace Actors.Releases.Tests;

/// <summary>A build of <c>pbm</c>, loaded with its own libraries beside the one that the tests refer to: the present one, or a release that is being recorded.</summary>
internal sealed class ReleasedProgram(string path)
{
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private readonly Assembly _program = new Libraries(path).LoadFromAssemblyPath(path);

    /// <summary>Everything that the command line and the configuration understand, one line for each command, flag and key.</summary>
    public IReadOnlyList<string> ReadSurface()
    {
        var catalogue = Load("Actors.Commands").GetType("Actors.Commands.Catalogue", true)!;
        var commands = (IEnumerable)catalogue.GetField("Entries", Any)!.GetValue(null)!;
        var schema = Load("Actors.Agent").GetType("Actors.Agent.Configuration.SettingsSchema", true)!;
        var keys = (IEnumerable)schema.GetProperty("Keys", Any)!.GetValue(null)!;
        return [.. commands.Cast<object>().SelectMany(Command), .. keys.Cast<object>().Select(DescribeKey)];
    }

    private static string DescribeKey(object key) => $"key {Text(key, "Path")}: {Text(key, "Expected")}";

    /// <summary>Runs a command within this process.</summary>
    /// <returns>The exit code and what it wrote to standard output.</returns>
    public async Task<(int ExitCode, string Output)> RunAsync(params string[] args)
    {
        var (console, output) = (Console.Out, new StringWriter());
        Console.SetOut(output);
        try
        {
            return (await Task.Run(() => (int)_program.EntryPoint!.Invoke(null, [args])!), output.ToString());
        }
        finally
        {
            Console.SetOut(console);
        }
    }

    private Assembly Load(string name) => AssemblyLoadContext.GetLoadContext(_program)!.LoadFromAssemblyName(new AssemblyName(name));

    private IEnumerable<string> Command(object entry)
    {
        var name = Text(entry, "Name");
        var command = entry.GetType().GetMethod("Make", Any)!.Invoke(entry, [_program.CreateInstance("Actors.Cli.AgentCode")])!;
        yield return $"command {name}: {Text(command, "MinArguments")} to {Text(command, "MaxArguments")} arguments";
        foreach (var flag in ((IEnumerable)Member(command, "AllFlags")!).Cast<object>())
            yield return $"flag {name} -{Text(flag, "Name")}: {Text(flag, "Kind")}{(Member(flag, "Variable") is string variable ? " or " + variable : "")}";
    }

    private static object? Member(object of, string name) => of.GetType().GetProperty(name, Any)!.GetValue(of);

    private static string Text(object of, string name) => Member(of, name)!.ToString()!;

    private sealed class Libraries(string path) : AssemblyLoadContext(path)
    {
        private readonly AssemblyDependencyResolver _resolver = new(path);

        protected override Assembly? Load(AssemblyName name) => _resolver.ResolveAssemblyToPath(name) is { } file ? LoadFromAssemblyPath(file) : null;

        protected override nint LoadUnmanagedDll(string name) => _resolver.ResolveUnmanagedDllToPath(name) is { } file ? LoadUnmanagedDllFromPath(file) : 0;
    }
}
