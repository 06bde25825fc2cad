using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Xunit;

namespace Actors.Contracts.Tests;

public sealed class TypedKeyTests
{
    [Fact]
    public void Values_have_the_texts_of_earlier_releases()
    {
        AssertText(NodeKeys.DiskFill, 95, "unique.storage.full=95");
        AssertText(NodeKeys.MissingVolumes, ["a", "b"], "unique.storage.missing_volumes=a,b");
        AssertText(NodeKeys.CreatesVolumes, true, "plugins.host_volume.mkdir.version=0.0.1");
        AssertText(NodeKeys.AgentCertificateExpiry, [DateTimeOffset.FromUnixTimeSeconds(1800000000)], "unique.tls.expires=1800000000");
        AssertText(TaskMeta.Completion, TaskCompletion.Required, "task_completion=required");
        AssertText(TaskMeta.InstanceVolumes, [TaskMeta.FromImage, "/tmp"], "instance_volumes=image:/tmp");
    }

    [Fact]
    public void An_empty_value_has_no_key()
    {
        AssertText(NodeKeys.LostAddresses, [], "");
        AssertText(NodeKeys.TransfersVolumes, false, "");
        AssertText(TaskMeta.Completion, TaskCompletion.Never, "");
    }

    private static void AssertText<T>(TypedKey<T> key, T value, string expected)
    {
        var map = key.With(EquatableMap<string>.Empty, value);
        Assert.Equal(expected, string.Concat(map.Select(entry => $"{entry.Key}={entry.Value}")));
        Assert.Equivalent(value, key.Read(map));
    }
}
