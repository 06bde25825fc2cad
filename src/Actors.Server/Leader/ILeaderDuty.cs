namespace Actors.Server.Leader;

/// <summary>Work of the leader that waits for disks, programs or other hosts. <see cref="DutyWorker"/> repeats its step during a term, outside of actors.</summary>
internal interface ILeaderDuty
{
    /// <summary>The work, to be read after "Cannot".</summary>
    string Purpose { get; }

    /// <summary>The pause between two steps.</summary>
    TimeSpan Pause => LeaderDuties.Tick;

    /// <summary>False: the server's settings leave nothing to do.</summary>
    bool IsConfigured => true;

    /// <summary>The duty runs only while the region has a record whose name starts with this. Null: it needs none.</summary>
    string? RecordPrefix => null;

    /// <param name="cancellationToken">Cancelled when the term ends.</param>
    Task StepAsync(CancellationToken cancellationToken);

    /// <summary>Called after the last step, and before the first one of a later term.</summary>
    Task ResignAsync() => Task.CompletedTask;
}
