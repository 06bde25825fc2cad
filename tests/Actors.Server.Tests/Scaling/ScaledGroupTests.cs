using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.Server.Scaling;
using Actors.State;
using Actors.State.Jobs;
using Xunit;

namespace Actors.Server.Tests.Scaling;

public sealed class ScaledGroupTests
{
    [Theory]
    [InlineData("true", 1, 1)]
    [InlineData("false", 2, 5)]
    public void The_scaler_gives_a_single_writer_at_most_one_instance(string isSingle, int min, int max)
    {
        var group = new TaskGroup
        {
            Name = "db",
            Meta = EquatableMap.Of((VolumeWriters.MetaKey, isSingle)),
            Scaling = new ScaleSettings(Min: 2, Max: 5, Cpu: 70, Requests: null, Cooldown: null).ToPolicy(),
            Volumes = EquatableMap.Of(("data", new VolumeRequest { Source = "shop--db" })),
            Tasks = [new JobTask { Name = "db", VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/data" }] }],
        };
        var job = new JobState { Job = new Job { Id = "shop", TaskGroups = [group] } };

        var policy = Assert.Single(ScaledGroup.In(job, RegionState.Empty, new ScalingOptions())).Policy!;

        Assert.Equal((min, max), (policy.Min, policy.Max));
    }
}
