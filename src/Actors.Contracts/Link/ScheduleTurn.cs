namespace Actors.Contracts.Link;

/// <summary>What an instance says about one time of a scheduled command. The numbers are part of the client link.</summary>
public enum SchedulePhase
{
    /// <summary>Its task ran when the time came.</summary>
    Due = 0,

    /// <summary>Its task has started since, or it was told to wait.</summary>
    Overdue = 1,

    /// <summary>It runs the command.</summary>
    Running = 2,

    /// <summary>Its run is over.</summary>
    Ended = 3,
}

/// <summary>The leader's answer to an instance whose scheduled command is due. The numbers are part of the client link.</summary>
public enum ScheduleVerdict
{
    /// <summary>No leader knows the command.</summary>
    Unknown = 0,

    /// <summary>This instance has the turn.</summary>
    Run = 1,

    /// <summary>The time has had its run, or gets none.</summary>
    Skip = 2,

    /// <summary>Another instance is expected to take the turn. This one asks again.</summary>
    Wait = 3,
}
