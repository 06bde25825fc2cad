using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;

namespace Actors.Testing.Faults.Consistency;

/// <summary>Registers versions of a job, over HTTP and as messages.</summary>
internal class JobWorkload(Entrances entrances, string name) : RegisterWorkload(name)
{
    protected override int Clients => 1;

    protected Entrances Entrances => entrances;

    protected JobId Id => new(JobId.DefaultNamespace, Name);

    protected static bool UsesMessage() => Random.Shared.Next(2) == 0;

    protected virtual string ValueOf(Job job) => job.Meta["value"];

    protected override async Task<RegisterAccess> ReadAsync()
    {
        if (UsesMessage())
        {
            var (asked, found) = await entrances.AskAsync<JobFound>(new FindJob(Id));
            return ToAccess(asked, found?.Report!.Job);
        }

        var (attempt, body) = await entrances.GetAsync($"/v1/job/{Name}");
        return ToAccess(attempt, body is null ? null : ToJob(body));

        RegisterAccess ToAccess(Attempt read, Job? job) => new(read, IsWrite: false, job is null ? "" : ValueOf(job), job?.JobModifyIndex ?? 0);
    }

    protected override Task<RegisterAccess> WriteAsync(string value, ulong? expected)
    {
        var body = AcknowledgedWrites.Job(Name, count: 0);
        body["Job"]!["Meta"] = new JsonObject { ["value"] = value };

        // A job cannot be scaled during a deployment.
        body["Job"]!["Update"] = new JsonObject { ["MaxParallel"] = 0 };
        if (UsesMessage()) return AskAsync(new RegisterJob(Entrances.NewContext(), Id, ToJob(body["Job"]!), expected), value, expected);
        body["EnforceIndex"] = expected is not null;
        return PutAsync("/v1/jobs", body, value, expected);
    }

    protected async Task<RegisterAccess> AskAsync(IJobCommand command, string value, ulong? expected)
    {
        var (attempt, changed) = await entrances.AskAsync<JobChanged>(command);
        return new RegisterAccess(attempt, IsWrite: true, value, changed?.JobModifyIndex ?? 0) { Expected = expected };
    }

    protected async Task<RegisterAccess> PutAsync(string path, JsonObject body, string value, ulong? expected)
    {
        body["JobModifyIndex"] = expected ?? 0;
        var (attempt, answer) = await entrances.PutAsync(path, body);
        return new RegisterAccess(attempt, IsWrite: true, value, (ulong?)answer?["JobModifyIndex"] ?? 0) { Expected = expected };
    }

    private static Job ToJob(JsonNode json) => json.Deserialize(JobJson.Default.Job)!;
}

/// <summary>Changes the count of a job's group.</summary>
internal sealed class ScalingWorkload(Entrances entrances, string name) : JobWorkload(entrances, name)
{
    private const string Group = "main";

    private bool _isRegistered;

    protected override string NextValue() => _isRegistered ? $"{Random.Shared.Next(3)}" : "0";

    public override async Task PrepareAsync()
    {
        await base.PrepareAsync();
        _isRegistered = true;
    }

    protected override string ValueOf(Job job) => $"{job.TaskGroups[0].Count}";

    protected override Task<RegisterAccess> WriteAsync(string value, ulong? expected)
    {
        if (!_isRegistered) return base.WriteAsync(value, expected);
        var count = int.Parse(value, CultureInfo.InvariantCulture);
        if (UsesMessage()) return AskAsync(new ScaleJob(Entrances.NewContext(), Id, Group, count, "") { EnforceIndex = expected }, value, expected);
        var body = new JsonObject { ["Target"] = new JsonObject { ["Group"] = Group }, ["Count"] = count };
        return PutAsync($"/v1/job/{Name}/scale", body, value, expected);
    }
}
