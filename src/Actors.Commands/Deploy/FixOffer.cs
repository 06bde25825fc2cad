using Actors.Commands.CommandLine;
using Actors.Deploy;
using Actors.Deploy.Findings;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary>Offers to write the fixes at the end of <c>pbm up</c> into <c>deploy.hcl</c>.</summary>
internal sealed class FixOffer(Invocation invocation, App app, AppSettings settings)
{
    private readonly string _path = Path.Combine(app.Folder, DeployFile.Name);

    // A script that passes -yes may run on a terminal too.
    private bool IsAttended => invocation.Cli.IsInteractive && !invocation.Flags.IsOn(Confirmation.Yes.Name);

    // Previews and promotions have further sources, and a saved job file takes the place of the settings.
    private bool IsFromSettings => settings.Preview is null && !invocation.Flags.Has(UpPromotion.From.Name) && !invocation.Flags.IsOn("write");

    /// <returns>True if the file was changed, and the application should be deployed again.</returns>
    public async Task<bool> TryApplyAsync(IReadOnlyList<Fix> fixes)
    {
        if (fixes.Count == 0 || !IsAttended || !IsFromSettings || await ChangeAsync(fixes) is null)
            return false;
        var cli = invocation.Cli;
        cli.Out.WriteLine();
        foreach (var line in FixWriter.Describe(fixes))
            cli.Out.WriteLine($"  {line}");
        var place = settings.Environment is { } environment ? $"the environment {environment} of {DeployFile.Name}" : DeployFile.Name;
        if (!Confirmation.Offer(invocation, $"Write that into {place}, and deploy again?"))
            return false;

        // The file may have been edited while the question was open.
        if (await ChangeAsync(fixes) is { } text)
        {
            await File.WriteAllTextAsync(_path, text, invocation.Cancellation);
            cli.Out.WriteLine($"Written  {Path.GetRelativePath(cli.WorkingDirectory, _path)}");
        }

        return true;
    }

    private async Task<string?> ChangeAsync(IReadOnlyList<Fix> fixes) =>
        FixWriter.Apply(File.Exists(_path) ? await File.ReadAllTextAsync(_path, invocation.Cancellation) : "", settings.Environment, fixes);
}
