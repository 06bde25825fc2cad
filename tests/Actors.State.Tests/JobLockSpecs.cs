using Actors.Contracts;
using Actors.Contracts.Access;
using Actors.Contracts.Variables;
using Actors.State.Access;
using Xunit;

namespace Actors.State.Tests;

/// <summary>The variables that tasks may write for their locks.</summary>
public sealed class JobLockSpecs
{
    private static readonly Rights OfTask = Rights.Of([], new PolicyWorkload("default", "web", "app", "server"));

    [Theory]
    [InlineData("default", "nomad/jobs/web/~locks/shop/cluster", true)]
    [InlineData("other", "nomad/jobs/web/~locks/shop/cluster", false)]
    [InlineData("default", "nomad/jobs/web2/~locks/shop/cluster", false)]
    [InlineData("default", "nomad/jobs/web/locks/shop", false)]
    [InlineData("default", "nomad/jobs/web", false)]
    public void A_task_changes_the_locks_of_its_own_job_and_nothing_else(string place, string path, bool isAllowed)
    {
        Assert.Equal(isAllowed, Requirement.OfVariable(place, path, Capabilities.Write).IsMetBy(OfTask));
        Assert.Equal(isAllowed, Requirement.OfVariable(place, path, Capabilities.Destroy).IsMetBy(OfTask));
    }

    [Theory]
    [InlineData("nomad/jobs/web/~locks/lease", 300, true)]
    [InlineData("nomad/jobs/web/~locks/lease", 3000, false)]
    [InlineData("nomad/jobs/web", 3000, true)]
    public void Locks_are_no_place_for_data(string path, int characters, bool isAccepted)
    {
        var region = new TestRegion();
        region.Send(new AddEncryptionKey(region.Context(), new EncryptionKey("key", "", region.Now)));
        var variable = new StoredVariable { Namespace = "default", Path = path, KeyId = "key", Data = new string('x', characters) };
        Assert.Equal(isAccepted, region.Send(new WriteVariable(region.Context(), VariableAction.Write, variable, null)) is CommandAccepted);
    }
}
