using System.Globalization;
using Actors.Commands.Terminal;

namespace Actors.Commands.Deployments;

/// <summary>A deployment for people.</summary>
internal static class DeploymentView
{
    /// <summary>The deployment with its groups, as <c>deployment status</c> and the monitor show it.</summary>
    public static IEnumerable<string> Lines(ApiDeployment deployment, bool wholeIds, TimeProvider clock)
    {
        List<(string, string)> pairs =
        [
            ("ID", Output.Id(deployment.Id, wholeIds)),
            ("Job ID", deployment.JobId),
            ("Job Version", $"{deployment.JobVersion}"),
            ("Status", deployment.Status),
            ("Description", deployment.StatusDescription),
            .. Details(deployment),
        ];
        var head = Columns.Pairs(pairs);
        return [.. head.Split('\n'), "", "Deployed", .. Groups(deployment, clock).Split('\n')];
    }

    /// <summary>The cause of its status, where there is one.</summary>
    public static IEnumerable<(string, string)> Details(ApiDeployment deployment) =>
        deployment.StatusDetails is { Length: > 0 } details ? [("Cause", details)] : [];

    /// <summary>The table of its groups; the columns for canaries only where there are some.</summary>
    public static string Groups(ApiDeployment deployment, TimeProvider clock)
    {
        var groups = deployment.TaskGroups;
        var canaries = groups.Any(group => group.Value.DesiredCanaries > 0);
        var autoRevert = groups.Any(group => group.Value.AutoRevert);
        var deadline = groups.Any(group => group.Value.RequireProgressBy is not null);
        List<string> header = ["Task Group"];
        if (autoRevert)
            header.Add("Auto Revert");
        if (canaries)
            header.Add("Promoted");
        header.Add("Desired");
        if (canaries)
            header.Add("Canaries");
        header.AddRange(["Placed", "Healthy", "Unhealthy"]);
        if (deadline)
            header.Add("Progress Deadline");
        List<IReadOnlyList<string>> rows = [header];
        foreach (var group in groups)
        {
            var state = group.Value;
            var wanted = state.DesiredCanaries;
            List<string> row = [group.Name];
            if (autoRevert)
                row.Add(Output.Word(state.AutoRevert));
            if (canaries)
                row.Add(wanted > 0 ? Output.Word(state.Promoted) : "N/A");
            row.Add(Whole(state.DesiredTotal));
            if (canaries)
                row.Add(wanted > 0 ? Whole(wanted) : "N/A");
            row.AddRange([Whole(state.PlacedAllocs), Whole(state.HealthyAllocs), Whole(state.UnhealthyAllocs)]);
            if (deadline)
                row.Add(Times.Show(state.RequireProgressBy, clock));
            rows.Add(row);
        }

        return Columns.Table(rows);
    }

    private static string Whole(long number) => number.ToString(CultureInfo.InvariantCulture);
}
