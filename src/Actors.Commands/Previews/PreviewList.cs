using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Deploy.Previews;

namespace Actors.Commands.Previews;

/// <summary><c>pbm status -env preview</c>.</summary>
internal static class PreviewList
{
    public static async Task<int> ShowAsync(Invocation invocation, PreviewEnvironment environment)
    {
        using var api = new ApiClient(invocation);
        var all = await api.Jobs.ListPreviewsAsync(environment.Namespace, invocation.Cancellation);
        var named = all.FirstOrDefault(preview => preview.Name == environment.Name);
        if (environment.Name is not null && named is null)
            throw new CommandFailedException($"There is no preview {environment.Name}. It may have expired. To list them: pbm status -env preview");
        if (Output.TryRaw(invocation, named?.Json ?? all.Json))
            return 0;

        var rows = all.Where(preview => named is null || preview == named).Select(preview => ToRow(invocation.Cli, preview));
        invocation.Cli.Out.WriteLine(all.Count == 0 ? "No previews" : Columns.Table([Output.Row("Name", "Status", "URL", "Expires", "Commit"), .. rows]));
        return 0;
    }

    private static IReadOnlyList<string> ToRow(CliContext cli, ApiPreview preview) =>
        Output.Row(preview.Name, preview.Status.ToLowerInvariant(), string.Join(", ", preview.Urls), Times.Show(preview.ExpiresAt, cli.Time), preview.Commit);
}
