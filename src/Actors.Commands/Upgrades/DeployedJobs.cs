using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Ingress;

namespace Actors.Commands.Upgrades;

/// <summary>Recognizes what <c>pbm up</c> of 0.1.2 has deployed. The region does not have the files, so these are the jobs that a change can concern.</summary>
internal static class DeployedJobs
{
    private static readonly string[] EnvironmentVariables = ["DOTNET_ENVIRONMENT", "ASPNETCORE_ENVIRONMENT"];
    private static readonly string[] AspNetVariables = ["ASPNETCORE_HTTP_PORTS", "ASPNETCORE_URLS"];

    public static bool IsFromCompose(Job job) => job.TaskGroups.Any(group =>
        group.Services.Any(service => service.Meta.ContainsKey(JobNames.Key)) || group.Tasks.Any(task => SourceOf(task).Contains('#')));

    /// <summary>The ports of a compose project that have no public address.</summary>
    public static IEnumerable<string> FindPrivatePorts(Job job) => job.TaskGroups.Where(_ => IsFromCompose(job)).SelectMany(group => group.Networks
        .SelectMany(network => network.DynamicPorts)
        .Where(port => !group.Services.Any(service => service.PortLabel == port.Label && RuleReader.Asks(service.Meta, [], withTags: false)))
        .Select(port => $"group \"{group.Name}\", port {port.To}"));

    /// <summary>The tag of an image is the name of its environment. A program without a container does not show its environment.</summary>
    public static bool MayReadOtherSettings(JobTask task) => SourceOf(task).EndsWith("proj", StringComparison.Ordinal)
        && !EnvironmentVariables.Any(task.Env.ContainsKey)
        && RegionImage.Parse(task.Config.GetValueOrDefault("image")?.AsString() ?? "")?.Tag is not ("latest" or "production");

    public static bool IsAspNet(JobTask task) => SourceOf(task).Length > 0 && AspNetVariables.Any(task.Env.ContainsKey);

    private static string SourceOf(JobTask task) => task.Meta.GetValueOrDefault(TaskMeta.SourceKey, "");
}
