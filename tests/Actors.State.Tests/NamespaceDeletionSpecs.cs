using Actors.Contracts;
using Actors.Contracts.Operators;
using Actors.Contracts.Variables;
using Actors.Contracts.Volumes;
using Xunit;

namespace Actors.State.Tests;

/// <summary>Volumes and variables keep their namespace from being deleted.</summary>
public sealed class NamespaceDeletionSpecs
{
    private readonly TestRegion _region = new();

    public NamespaceDeletionSpecs() => _region.Send(new ApplyNamespace(_region.Context(), new Namespace { Name = "staging" }));

    [Fact]
    public void The_refusal_has_a_command_for_each_volume_and_variable_of_the_namespace()
    {
        AddVolume("id-1", "desk--db");
        AddVolume("id-2", "twice");
        AddVolume("id-3", "twice");
        AddVolume("id-4", "other", "default");
        AddVariable("nomad/jobs/desk");

        Assert.Equal(
            """
            Namespace "staging" still has 3 volumes and 1 variable. Save what you need, and delete the rest:
              pbm volume delete -namespace staging desk--db
              pbm volume delete -namespace staging id-2  # twice
              pbm volume delete -namespace staging id-3  # twice
              pbm var purge -namespace staging nomad/jobs/desk
            Then delete the namespace again
            """,
            Assert.IsType<CommandRefused>(Delete()).Message);
    }

    [Fact]
    public void A_long_list_is_cut_and_names_the_command_that_shows_the_rest()
    {
        for (var i = 0; i < 23; i++) AddVariable($"secret-{i}");

        Assert.Contains("  # 3 more: pbm var list -namespace staging\n", Assert.IsType<CommandRefused>(Delete()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_namespace_that_another_region_has_deleted_stays_until_its_last_volume_is_gone()
    {
        AddVolume("id-1", "db");
        _region.Send(new CopySharedObjects(_region.Context(), new SharedObjects()));
        Assert.NotNull(_region.State.Operator.FindNamespace("staging"));

        _region.Send(new DeleteHostVolume(_region.Context(), "id-1"));
        _region.Send(new CopySharedObjects(_region.Context(), new SharedObjects()));
        Assert.Null(_region.State.Operator.FindNamespace("staging"));
    }

    [Fact]
    public void A_deletion_that_an_earlier_release_has_stored_still_applies()
    {
        AddVolume("id-1", "db");

        _region.Write(new NamespaceDeleted("staging", "request", _region.Now));

        Assert.Null(_region.State.Operator.FindNamespace("staging"));
    }

    private ICommandReply Delete() => _region.Send(new DeleteNamespace(_region.Context(), "staging"));

    private void AddVolume(string id, string name, string ofNamespace = "staging") =>
        _region.Write(new HostVolumeApplied(new HostVolume { Id = id, Name = name, Namespace = ofNamespace }, id, _region.Now));

    private void AddVariable(string path) => _region.Write(new VariableWritten(new StoredVariable { Namespace = "staging", Path = path }, path, _region.Now));
}
