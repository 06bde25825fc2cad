using Actors.Api.Http;
using Actors.Api.Mapping;
using Actors.Contracts.Jobs;
using Actors.Server.Sizing;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;

namespace Actors.Api.Sizing;

/// <summary><c>/v1/recommendations</c>: advice on CPU and memory, in the shape of Nomad's.</summary>
internal static class RecommendationEndpoints
{
    private const int MaxBodyBytes = 64 * 1024;

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Scaling";
        routes.Get("/v1/recommendations", "Lists the advice on the CPU and memory of tasks", ListAsync).Answers<List<RecommendationModel>>();
        routes.Get("/v1/recommendation/{id}", "Reads a recommendation", ReadAsync).Answers<RecommendationModel>();
        routes.Put("/v1/recommendations/apply", "Applies and dismisses recommendations", ApplyAsync)
            .Takes<RecommendationApplyRequest>().Answers<RecommendationApplyResponse>();
    }

    private static IEnumerable<Recommendation> Visible(ApiRequest request, RegionState state, IEnumerable<JobState> jobs) =>
        jobs.Where(job => request.Sees(job.Id.Namespace)).SelectMany(job => request.Admission.Sizes?.Advise(state, job.Job) ?? []);

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Jobs);
        var jobs = request.Query.AllNamespaces ? state.Jobs : state.JobsOfNamespace(request.Query.Namespace);
        var found = Visible(request, state, jobs.Where(job => Matches("job", job.Id.Id)))
            .Where(one => Matches("group", one.Advice.Group) && Matches("task", one.Advice.Task) && one.Id.StartsWith(request.Query.Prefix, StringComparison.Ordinal));
        await request.WriteJsonAsync(found.Select(one => ToModel(request, one)).ToList(), Math.Max(1, index));

        bool Matches(string parameter, string name) => request.Parameter(parameter) is var wanted && (wanted.Length == 0 || wanted == name);
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Jobs);
        var found = Visible(request, state, state.Jobs).FirstOrDefault(one => one.Id == request.Id) ?? throw NotFound(request.Id);
        await request.WriteJsonAsync(ToModel(request, found), index);
    }

    private static async Task ApplyAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<RecommendationApplyRequest>(MaxBodyBytes, "recommendations to apply or dismiss");
        var state = await request.ReadOnceAsync();
        var known = Visible(request, state, state.Jobs).ToDictionary(one => one.Id);
        var (applied, dismissed) = (Find(body.Apply), Find(body.Dismiss));
        if (applied.Count + dismissed.Count == 0) throw ApiException.BadRequest("No recommendation was named. Put their IDs into Apply or Dismiss.");
        foreach (var one in applied) request.Demand(Requirement.InNamespace(one.Job.Id.Namespace, Capabilities.SubmitJob));

        if (dismissed.Count > 0) await request.Admission.Sizes!.DismissAsync(dismissed.ConvertAll(one => one.Id), request.Aborted);
        var answer = new RecommendationApplyResponse([], []);
        foreach (var ofJob in applied.GroupBy(one => one.Job.Id)) await RegisterAsync(request, [.. ofJob], answer);
        await request.WriteJsonAsync(answer, request.Region.State.Index);

        List<Recommendation> Find(IReadOnlyList<string>? ids) => [.. (ids ?? []).Distinct().Select(id => known.GetValueOrDefault(id ?? "") ?? throw NotFound(id))];
    }

    private static async Task RegisterAsync(ApiRequest request, List<Recommendation> all, RecommendationApplyResponse answer)
    {
        var (job, ids) = (all[0].Job, all.ConvertAll(one => one.Id));
        try
        {
            if (job.Job.Multiregion is not null) throw ApiException.BadRequest("The job runs in several regions. Change its file instead.");
            var changed = await request.SendAsync<JobChanged>(request.Caller.Sign(Recommendation.ToCommand(request.NewCommand(), job, all)));
            var warnings = JobMapping.Warnings(changed.Warnings);
            answer.UpdatedJobs.Add(new ResizedJobModel(job.Id.Namespace, job.Id.Id, changed.JobModifyIndex, $"{changed.EvaluationId}", changed.Index, warnings, ids));
        }
        catch (ApiException e)
        {
            answer.Errors.Add(new ResizeErrorModel(job.Id.Namespace, job.Id.Id, ids, e.Message));
        }
    }

    private static ApiException NotFound(string? id) =>
        ApiException.NotFound($"Recommendation \"{id}\" not found. It may no longer hold, so list the recommendations again.");

    private static RecommendationModel ToModel(ApiRequest request, Recommendation found)
    {
        var (job, advice) = (found.Job.Job, found.Advice);
        return new RecommendationModel(
            found.Id, request.Region.Name, job.Namespace, job.Id, job.Version, advice.Group, advice.Task, advice.Resource.ApiName, advice.Value, advice.Current)
        {
            Meta = new Dictionary<string, string> { ["reason"] = advice.Text },
            Stats = new Dictionary<string, double> { ["max"] = Math.Round(advice.Peak, 1) },
            SubmitTime = request.Time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000,
            CreateIndex = job.JobModifyIndex,
            ModifyIndex = job.JobModifyIndex,
        };
    }
}
