using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Findings;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>Says what to do about a site whose pages call the developer's machine.</summary>
/// <param name="launchPorts">The ports that the application's projects have there.</param>
internal sealed class LocalCalls(LocalService site, DeploySettings settings, IReadOnlyList<int> launchPorts)
{
    /// <summary>Kestrel listens there if nothing names a port.</summary>
    private const int DefaultPort = 5000;

    private readonly LocalCall _call = site.LocalCall!;

    private bool CallsProject => Uri.TryCreate(_call.Url, UriKind.Absolute, out var url) && launchPorts.Append(DefaultPort).Contains(url.Port);

    /// <param name="folder">That of the site's sources.</param>
    public IEnumerable<Finding> Describe(string folder)
    {
        var finding = Finding.Doubt("", Evidence.Observed, $"{site.Name} calls {_call.Url}, which is the machine of each visitor.");
        if (site.IsSite)
            return [WithFixes(finding, folder)];

        // Only the sources of a compiled site were read.
        var advice = $"Give the API an address in {DeployFile.Name}, and write that into {_call.File}.";
        return CallsProject ? [finding with { Evidence = Evidence.Guessed, Advice = advice }] : [];
    }

    private Finding WithFixes(Finding finding, string folder)
    {
        var fixes = ApiRoutes.Connect(site.Name, _call, settings, callsOwnHost: FrontEnd.Find(folder)?.ReadProxy().Paths.Count > 0);
        var isFixed = _call.Variable.Length == 0;

        // The site may also call a program that its visitors really run.
        var mayBeOther = isFixed && launchPorts.Count > 0 && !CallsProject;
        return finding with
        {
            Fixes = [.. fixes],
            NeedsDecision = mayBeOther || fixes[0].Settings.BuildEnv[_call.Key].Contains('<'),
            Advice = string.Join('\n', fixes.Select(fix => FixSyntax.Advise(ApplicationKinds.Source, site.Name, fix))),
            Remark = isFixed ? $"That replaces the address in the built files. Or remove it from {_call.File}, so that the site calls its own host." : "",
        };
    }
}
