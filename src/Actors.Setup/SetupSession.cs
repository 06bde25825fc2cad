using Actors.Connection;

namespace Actors.Setup;

/// <summary>The program that sets machines up for a user. It shows the progress, asks, and runs the steps that are commands of their own.</summary>
public interface ISetupHost
{
    TimeProvider Time { get; }

    ContextStore Contexts { get; }

    /// <summary>The version of this program, whose package is installed unless the user names another.</summary>
    string Version { get; }

    /// <summary>Whether ssh may ask the user about host keys and passphrases.</summary>
    bool CanPrompt { get; }

    /// <summary>A client of exactly this context.</summary>
    RegionClient Connect(RegionContext context);

    /// <summary>Whether a client threw this because no agent answered.</summary>
    bool IsUnanswered(Exception error);

    /// <param name="step">One word, such as "Install"; "": the text continues the previous step.</param>
    void Report(string step, string text);

    void ReportSuccess(string text);

    void Note(string text);

    void ShowRecoveryPlan(string plan);

    /// <summary>Asks whether to carry out the plan that was shown.</summary>
    bool Confirm();

    void MakeCurrent(string contextName);

    /// <summary>Returns when the node is empty.</summary>
    Task DrainAsync(string nodeId);

    /// <summary>Shows the jobs that the new version treats differently.</summary>
    Task CheckUpgradeAsync();

    Task SaveSnapshotAsync(string path);
}

/// <summary>The message says what failed, and what to do next.</summary>
public sealed class SetupException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Names all problems that a check found before the first change.</summary>
    internal static void ThrowIfAny(IEnumerable<string> problems)
    {
        var lines = problems.Select(problem => $"✗ {problem}").ToList();
        if (lines.Count > 0)
            throw new SetupException($"No machine was changed.\n{string.Join('\n', lines)}");
    }
}

/// <summary>What the steps of one operation share.</summary>
public sealed record SetupSession(ISetupHost Host, SiteFiles Site, SshConnections Connections, CancellationToken Cancellation)
{
    /// <summary>The environment variable for <see cref="ReleaseUrl"/>.</summary>
    public const string ReleaseVariable = "ACTORS_RELEASE_URL";

    /// <summary>The network interface between the machines; null: a private network that they share.</summary>
    public string? Interface { get; init; }

    /// <summary>Whether the region must get the mesh; null: the networks of a new region's machines decide.</summary>
    public bool? WantsMesh { get; init; }

    /// <summary>Whether a package may replace a later version.</summary>
    public bool AllowsDowngrade { get; init; }

    /// <summary>The full paths of Debian packages. Without any, they are downloaded, or built from the checkout.</summary>
    public IReadOnlyList<string> Packages { get; init; } = [];

    /// <summary>A folder with the packages of this version and their <c>SHA256SUMS</c>; null: that of the release, if this program is of one.</summary>
    public string? ReleaseUrl { get; init; }

    /// <summary>Examines one machine after the other, because ssh may ask about each host key.</summary>
    /// <exception cref="SetupException">Some cannot be reached. The message names all of them.</exception>
    internal async Task<List<MachineFacts>> ExamineAsync(IEnumerable<string> destinations)
    {
        List<MachineFacts> machines = [];
        List<string> problems = [];
        foreach (var destination in destinations.Distinct())
        {
            try
            {
                machines.Add(await new RemoteShell(this, destination).ExamineAsync().ConfigureAwait(false));
            }
            catch (SetupException e)
            {
                problems.Add(e.Message);
            }
        }

        SetupException.ThrowIfAny(problems);
        return machines;
    }

    /// <summary>An old restic forbids only a setup that asks for backups.</summary>
    internal void CheckRestic(IEnumerable<MachineFacts> machines)
    {
        var problems = MachineChecks.OfRestic(machines).ToList();
        SetupException.ThrowIfAny(Site.Settings.BackupTarget is null ? [] : problems);
        problems.ForEach(Host.Note);
    }

    /// <summary>Examines and checks machines, and gives each its role.</summary>
    internal async Task<RegionLayout> PlanAsync(IEnumerable<string> destinations)
    {
        var machines = await ExamineAsync(destinations).ConfigureAwait(false);
        SetupException.ThrowIfAny(MachineChecks.OfMachines(machines, Interface, Site.Settings.BridgeSubnet));
        CheckRestic(machines);
        var layout = RegionLayout.Of(machines, Interface, WantsMesh);
        SetupException.ThrowIfAny(layout.Mesh is null ? [] : MachineChecks.OfMesh(machines.Where(machine => machine.Mesh is null), Site.Settings.MeshRange));
        return layout;
    }
}
