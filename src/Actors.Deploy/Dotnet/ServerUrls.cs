using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Findings;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds the servers that a program expects at a URL on localhost. Their clients connect late, so the program starts without them.</summary>
internal static partial class ServerUrls
{
    private static readonly Server[] Servers =
    [
        new("MongoDB", "mongodb", "MongoDB.Driver", "mongo:8"),
        new("RabbitMQ", "amqp", "RabbitMQ.Client", "rabbitmq:4"),
    ];

    public static IEnumerable<Finding> Find(AppModel app, AppService service) =>
        Servers.Where(server => service.Main.Dotnet!.Packages.Contains(server.Package)).Select(server => Find(app, service, server)).OfType<Finding>();

    private static Finding? Find(AppModel app, AppService service, Server server)
    {
        var forDevelopers = service.Main.Dotnet!.ConfigurationIn("Development", []);
        var urls = (
            from setting in MissingSettings.ListUnset(service.Main)
            let url = LocalUrl().Match(setting.Value.Length > 0 ? setting.Value : forDevelopers.GetValueOrDefault(setting.Key, ""))
            where url.Groups["scheme"].Value == server.Scheme
            select (setting.Key, Url: url)).ToList();
        if (urls.Count == 0)
            return null;

        var keys = urls.ConvertAll(setting => setting.Key);
        var problem = $"{service.Name} uses {server.Name}, and its settings name the developer's machine in {string.Join(" and ", keys)}.";
        var finding = Finding.Doubt(service.Name, Evidence.Guessed, problem);
        if (app.Kind != ApplicationKinds.Source || service.Settings.Discovery == false)
            return finding.FixedBy(MissingSettings.AsSecrets(service, keys)) with { Remark = "Then set that secret to the URL of your server." };

        var ports = KnownImage.Of(server.Image).Ports;
        var existing = app.Services.FirstOrDefault(other => other.Settings.Image.Length > 0 && other.KnownImage.Ports.SequenceEqual(ports));
        var name = existing?.Name ?? App.NameOf(server.Name);

        // The new server lacks the developer's account.
        var variables = urls.Select(setting => KeyValuePair.Create(
            DotnetProgram.VariableOf(setting.Key), $"{server.Scheme}://{name}:{ports[0]}{setting.Url.Groups["path"].Value}"));
        var connection = new Fix(service.Name, new() { Env = variables.ToEquatableMap() });
        return finding with { Fixes = existing is null ? [new Fix(name, new() { Image = server.Image }), connection] : [connection] };
    }

    [GeneratedRegex(@"^(?<scheme>\w+)://([^/@]*@)?(localhost|127\.0\.0\.1)(:[0-9]+)?(?<path>/[^?]*)?(\?|$)", RegexOptions.ExplicitCapture)]
    private static partial Regex LocalUrl();

    private sealed record Server(string Name, string Scheme, string Package, string Image);
}
