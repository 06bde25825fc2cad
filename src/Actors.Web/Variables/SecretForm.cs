using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.State.Jobs;

namespace Actors.Web.Variables;

/// <summary>The form that sets one item. The value is only in the body of its request.</summary>
/// <param name="Effects">What a new value causes.</param>
public sealed record SecretForm(JobId Job, string Path, string Name, IReadOnlyList<string> Effects)
{
    public static string AddressOf(JobId job, string path) => Links.Job(job, $"secrets/{path}");

    internal static SecretForm Of(PageRequest visit, JobState job, string[] segments)
    {
        var path = FindPath(job, segments);
        var name = DemandName(visit.Query("name"));

        // The item of a service wins over one with the same name for the whole job.
        var holders = SecretsModel.ListRows(visit, job).Where(row => row.Name == name).Select(row => row.Path).ToList();
        if (holders.Count > 0 && !holders.Contains(path)) throw ApiException.BadRequest($"{name} exists already in {holders[0]}. Use Change beside it.");
        return new SecretForm(job.Id, path, name, [.. new SecretUse(visit, job, path).DescribeChange(name)]);
    }

    /// <returns>The page to show next.</returns>
    internal static async Task<string> SetAsync(PageRequest visit, JobState job, string[] segments)
    {
        var name = DemandName(await visit.FieldAsync("name"));

        // Browsers send each line break of a form as CR LF.
        var value = (await visit.FieldAsync("value")).Replace("\r\n", "\n", StringComparison.Ordinal);

        // A pasted line often brings its line break along.
        if (!value.TrimEnd('\n').Contains('\n', StringComparison.Ordinal)) value = value.TrimEnd('\n');
        if (value.Length == 0) throw ApiException.BadRequest("The value is empty, so nothing was changed.");
        await new VariableEndpoints(visit.Keyring).SetItemAsync(visit.Api, job.Id.Namespace, FindPath(job, segments), name, value);
        return $"{Links.Job(job.Id, "secrets")}?stored={Uri.EscapeDataString(name)}";
    }

    private static string DemandName(string name) => name.Trim().Length > 0 && !name.Contains('=', StringComparison.Ordinal)
        ? name.Trim()
        : throw ApiException.BadRequest("Enter the name of the secret, without its value.");

    private static string FindPath(JobState job, string[] segments)
    {
        var path = string.Join('/', segments);
        return SecretsModel.PathsOf(job.Job).Contains(path) ? path : throw ApiException.NotFound($"Job {job.Id.Id} does not read the variable {path}.");
    }
}
