using System.Text.RegularExpressions;
using Actors.Testing;
using static Actors.Cli.Tests.Deploy.Ending;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Each place that asks for the end of an instance or a volume names the <see cref="Ending"/> that shows what becomes of the files.</summary>
public sealed partial class EndingListSpecs
{
    /// <summary>One ending for each request in the file, in their order.</summary>
    private static readonly Dictionary<string, Ending[]> Places = new()
    {
        ["Actors.Api/Endpoints/AllocationEndpoints.cs"] = [Drain, StopAllocation],
        ["Actors.Api/Endpoints/ClientEndpoints.cs"] = [Restart, Crash],
        ["Actors.Api/Endpoints/DeploymentEndpoints.cs"] = [Rollback],
        ["Actors.Api/Endpoints/JobWriteEndpoints.cs"] = [Update, Stop, Revert, ScaleToZero],
        ["Actors.Api/Endpoints/NodeEndpoints.cs"] = [Drain],
        ["Actors.Api/Endpoints/VolumeEndpoints.cs"] = [DeleteVolume, DeleteVolume],
        ["Actors.Api/Jobs/JobPlanner.cs"] = [Update],
        ["Actors.Aspire/Deploying/EnvironmentSteps.cs"] = [Stop],
        ["Actors.Operations/Capacity/ChangeRules.cs"] = [Drain, Drain],
        ["Actors.Operations/Changes/ChangeOrder.cs"] = [Revert],
        ["Actors.Operations/Changes/RefreshOrder.cs"] = [StopAllocation],
        ["Actors.Operations/Changes/RemovalOrder.cs"] = [Remove, Remove, Remove],
        ["Actors.Operations/Changes/UndoOrder.cs"] = [Undo, Undo, Undo],
        ["Actors.Operations/Changes/UpgradeOrder.cs"] = [Revert],
        ["Actors.Sdk/RegionClientExtensions.cs"] = [Update, Update, ScaleToZero, Stop],
        ["Actors.Server/Following/FollowPlan.cs"] = [Update],
        ["Actors.Server/Following/Follower.cs"] = [Stop, Update],
        ["Actors.Server/Leader/DeploymentWatcher.cs"] = [Rollback],
        ["Actors.Server/Leader/FailedDeviceEvacuator.cs"] = [Drain],
        ["Actors.Server/Leader/FailedNodeEvacuator.cs"] = [Drain],
        ["Actors.Server/Previews/PreviewKeeper.cs"] = [DeleteVolume],
        ["Actors.Server/Regions/RolloutWatcher.cs"] = [Rollback],
        ["Actors.Server/Releases/SecretKeeper.cs"] = [Secret],
        ["Actors.Server/Scaling/Scaler.cs"] = [ScaleToZero],
        ["Actors.Server/Sizing/ISizeAdvisor.cs"] = [Update],
        ["Actors.Server/Volumes/VolumeRecords.cs"] = [StopAllocation],
        ["Actors.State/Jobs/JobDecisions.Deployments.cs"] = [Rollback],
        ["Actors.Web/Changes.cs"] = [Stop, Purge, Revert, ScaleToZero, Revert, Restart, Rollback, Update, Drain, Drain, StopAllocation],
    };

    [Fact]
    public void Every_request_that_ends_an_instance_or_a_volume_is_listed()
    {
        var source = Path.Combine(Builds.FindCheckout(), "src");
        var found =
            from path in Directory.EnumerateFiles(source, "*.cs", SearchOption.AllDirectories)
            let name = Path.GetRelativePath(source, path).Replace('\\', '/')
            where !name.Contains("/obj/", StringComparison.Ordinal) && !name.StartsWith("Actors.Client/", StringComparison.Ordinal)
            let count = Request().Count(File.ReadAllText(path))
            where count > 0
            select $"{name}: {count}";

        Assert.Equal(Places.Select(place => $"{place.Key}: {place.Value.Length}").Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"new (StopAllocation|MigrateAllocation|DeregisterJob|RegisterJob|RevertJob|ScaleJob|DeploySecrets|ChangeDeployment|OperateDeployment"
        + @"|SetNodeDrain|DeleteHostVolume)\(|StreamMethods\.(Restart|Signal)\b")]
    private static partial Regex Request();
}
