using System.Text.Json;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <summary>The files that nodes keep of a job's ended containers. A path limits an operation to a file or folder, and null means all.</summary>
public sealed class KeptFileOperations(RegionClient client) : ApiArea(client)
{
    private static readonly TimeSpan TransferLimit = TimeSpan.FromHours(24);

    public Task<ApiKeptFiles> ListAsync(string job, CancellationToken cancellation) =>
        Get($"/v1/job/{job}/kept-files").ReadAsync<ApiKeptFiles>(cancellation);

    /// <returns>A tar archive.</returns>
    public Task<AnswerStream> ExportAsync(string job, string run, string? path, CancellationToken cancellation) =>
        Get($"/v1/job/{job}/kept-files/archive").With("run", run).With("path", path).OpenAsync(cancellation, within: TransferLimit);

    public async Task<ApiRestoredFiles> RestoreAsync(string job, string run, string? path, CancellationToken cancellation)
    {
        var request = Put($"/v1/job/{job}/kept-files/restore").With("run", run).With("path", path);
        await using var answer = await request.OpenAsync(cancellation, within: TransferLimit).ConfigureAwait(false);
        return new ApiRestoredFiles { Json = JsonElement.Parse(await answer.ReadToEndAsync(cancellation).ConfigureAwait(false)) };
    }

    /// <param name="run">Null for all runs of the job.</param>
    public Task DiscardAsync(string job, string? run, CancellationToken cancellation) =>
        Delete($"/v1/job/{job}/kept-files").With("run", run).With("all", run is null).SendAsync(cancellation);
}
