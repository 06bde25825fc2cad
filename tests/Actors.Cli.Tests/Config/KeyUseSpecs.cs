using System.Collections;
using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json.Serialization;
using Actors.Agent.Configuration;
using Actors.Client.Hosting;
using Actors.Drivers.Docker;
using Actors.Drivers.Isolation;
using Actors.Hocon;

namespace Actors.Cli.Tests.Config;

/// <summary>
/// Each key changes a property that the program reads. This finds keys that nothing is connected to; whether their effect is right is for other tests.
/// </summary>
public sealed class KeyUseSpecs
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Lazy<HashSet<MethodBase>> Called = new(FindCalled);

    /// <summary>Every key accepts one of these, other than its default.</summary>
    private static readonly string[] Values =
    [
        "true", "false", "7", "0.5", "77m", "host", "debug", "raft", "normal", "grpc", "/srv", "\"a@b.test\"", "\"https://a.test\"", "\"s3://bucket\"",
        "\"10.1.1.1\"", "\"10.1.1.1:53\"", "\"10.1.0.0/16\"", "[\"10.1.1.1:53\"]", "[\"10.1.1.1\"]", "[a.test]", "[http-01]", "[/srv]", "{ a = b }",
        "advise", "prepare", "1300", "[\"https://a.test/\"]", "16GiB",
    ];

    [Fact]
    public void Each_key_of_the_agent_reaches_a_property_that_is_read()
    {
        var paths = SettingsSchema.Keys.Select(key => key.Path.Replace("*", "name", StringComparison.Ordinal));

        Assert.Equal([], paths.Where(path => !IsUsed(Apply, path)));
    }

    [Theory]
    [InlineData("docker")]
    [InlineData("exec")]
    public void Each_key_of_a_driver_reaches_a_property_that_is_read_or_is_warned_of(string driver)
    {
        var keys = KeysOf(Read, "").Where(key => !IneffectiveDriverOptions.Ignored.Keys.Any(ignored => $"{driver}.{key}.".StartsWith($"{ignored}.")));

        // The client reads this one for all drivers.
        Assert.Equal(["enabled"], keys.Where(key => !IsUsed(Read, key)));

        object Read(string text)
        {
            var options = Apply($"client.drivers.{driver} {{ {text} }}").Client.DriverOptions[driver];
            return driver == "docker" ? DockerOptions.Read(options) : IsolationOptions.Read(driver, options);
        }
    }

    private static AgentSettings Apply(string text) =>
        SettingsReader.Apply(new AgentSettings(), HoconReader.ReadText($"actors {{ {text} }}", "test.hocon", _ => null));

    /// <summary>The keys within a block, which the driver lists when it refuses an unknown one.</summary>
    private static IEnumerable<string> KeysOf(Func<string, object> read, string block)
    {
        var refusal = Record.Exception(() => read($"{block}zzzzzzzzzzzz = 1"))?.Message.Split("the keys are ");
        return refusal is [_, var keys] ? keys.Split(", ").SelectMany(key => KeysOf(read, $"{block}{key}.")) : [block.TrimEnd('.')];
    }

    private static bool IsUsed(Func<string, object> read, string key)
    {
        var defaults = PropertiesOf(read(""), "").ToList();
        return Values.Any(value => Record.Exception(() => read($"{key} = {value}")) is null
            && PropertiesOf(read($"{key} = {value}"), "").Except(defaults).ToList() is { Count: > 0 } changed
            && changed.TrueForAll(property => Called.Value.Contains(property.Getter)));
    }

    private static IEnumerable<(string Path, MethodBase Getter, string Value)> PropertiesOf(object owner, string path) =>
        owner.GetType().GetProperties(Declared).Where(property => property.SetMethod is not null).SelectMany(property => property.GetValue(owner) switch
        {
            { } inner when inner.GetType() is { IsClass: true } type && type.FullName!.StartsWith("Actors.") => PropertiesOf(inner, $"{path}.{property.Name}"),
            var value => [(path, property.GetMethod!, Show(value))],
        });

    private static string Show(object? value) => value is IEnumerable items and not string ? string.Join(',', items.Cast<object>()) : $"{value}";

    /// <summary>The methods that the program calls, except to read, check, print or serialize its settings.</summary>
    private static HashSet<MethodBase> FindCalled()
    {
        var files = Directory.EnumerateFiles(AppContext.BaseDirectory, "Actors.*.dll").Select(file => Path.GetFileNameWithoutExtension(file));
        var types = files.Where(name => !name.Contains("Test")).Append("pbm").SelectMany(name => Assembly.Load(name).GetTypes());
        var callers = types.Where(type => !IsAboutSettings(type))
            .SelectMany(type => type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)))
            .Where(method => method.Name is not ("PrintMembers" or "Deconstruct"))
            .Where(method => !(method.Name == "Read" && method.DeclaringType!.Name.EndsWith("Options")));
        var calls = callers.SelectMany(method => CallsIn(method).Select(token => (method.Module, Token: token))).Distinct();
        return [.. calls.Select(call => Resolve(call.Module, call.Token)).OfType<MethodBase>()];
    }

    private static bool IsAboutSettings(Type? type) => type is not null
        && (type.Namespace == typeof(SettingsSchema).Namespace || type.IsSubclassOf(typeof(JsonSerializerContext)) || IsAboutSettings(type.DeclaringType));

    /// <summary>The token after each byte that may be a call.</summary>
    private static IEnumerable<int> CallsIn(MethodBase method)
    {
        const byte MethodTable = 0x06, ReferenceTable = 0x0A;
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        return Enumerable.Range(0, Math.Max(0, code.Length - 4))
            .Where(at => (code[at] == OpCodes.Callvirt.Value || code[at] == OpCodes.Call.Value) && code[at + 4] is MethodTable or ReferenceTable)
            .Select(at => BitConverter.ToInt32(code, at + 1));
    }

    private static MethodBase? Resolve(Module module, int token)
    {
        try
        {
            return module.ResolveMethod(token);
        }
        catch (Exception e) when (e is ArgumentException or BadImageFormatException)
        {
            // It needs type arguments, which no property of the settings does, or the bytes were no call.
            return null;
        }
    }
}
