using System.Net;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Model;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Commands;

/// <summary>A job whose instances are the servers. The ingress gives it a host name and a certificate, as it does for any job.</summary>
internal static class WebPageJob
{
    public const string Id = "actors-ui";

    public static async Task<int> RunAsync(Invocation invocation, ApiClient api, string host)
    {
        if (!PublicAddress.IsHost(host))
            throw new UsageException($"-publish: found \"{host}\", expected a host such as actors.example.com");
        await DemandAccessControlAsync(api, invocation.Cancellation).ConfigureAwait(false);
        var servers = invocation.RequireContext().Servers.Select(Connection.AgentConnection.ParseAddress);
        var job = new Job { Id = Id, TaskGroups = [.. servers.Select((server, index) => GroupOf($"server-{index + 1}", server, host))] };
        var folder = Directory.CreateTempSubdirectory("pbm-ui-");
        try
        {
            var file = Path.Combine(folder.FullName, $"{Id}.nomad.hcl");
            await File.WriteAllTextAsync(file, JobHcl.Write(job), invocation.Cancellation).ConfigureAwait(false);
            var exitCode = await invocation.RunAsync(JobRunCommand.Make(), file).ConfigureAwait(false);
            if (exitCode == 0) Output.Say(invocation.Cli, $"The page and the API are at https://{host}. To end that: pbm stop -purge {Id}");
            return exitCode;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task DemandAccessControlAsync(ApiClient api, CancellationToken cancellation)
    {
        try
        {
            await api.Access.ListOwnPoliciesAsync(cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.BadRequest)
        {
            throw new CommandFailedException("The region has no access control, so every visitor could run programs. Set acl.enabled = true first.", 1, e);
        }
    }

    // A registration needs a task that runs.
    private static TaskGroup GroupOf(string name, Uri server, string host)
    {
        var meta = IngressMeta.Protocol.With(IngressMeta.Address.With(EquatableMap<string>.Empty, $"https://{host}"), server.Scheme);
        var check = new ServiceCheck { Type = "tcp", Interval = TimeSpan.FromSeconds(5), Timeout = TimeSpan.FromSeconds(2) };
        return new TaskGroup
        {
            Name = name,
            Update = new UpdateStrategy { MinHealthyTime = TimeSpan.FromSeconds(1) },
            Services = [new Service { Name = Id, Provider = "nomad", Address = server.IdnHost, PortLabel = $"{server.Port}", Meta = meta, Checks = [check] }],
            Tasks = [AppMapper.Sleeper(new JobTask { Name = "page", Driver = "exec" }, "registration")],
        };
    }
}
