using System.Text;
using Actors.Api.Changes;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Ingress;
using Actors.Server.Ingress;
using Actors.Server.Variables;
using Actors.State.Jobs;

namespace Actors.Api.Endpoints;

/// <summary>Keeps requests from a job's services: with a page in their place, or by a short pause.</summary>
internal sealed class MaintenanceEndpoints(RegionRecords records)
{
    private const int MaxBodyBytes = 1024 * 1024;
    private const int MaxAllowed = 32;

    public void Map(ApiRoutes routes)
    {
        routes.Group = "Ingress";
        routes.Put("/v1/ingress/maintenance/{id}", "Shows a maintenance page at the HTTP addresses of a job", BeginAsync).Takes<MaintenanceRequest>().Answers<MaintenanceModel>();
        routes.Delete("/v1/ingress/maintenance/{id}", "Ends the maintenance of a job", EndAsync);
        routes.Put("/v1/ingress/pause/{id}", "Lets the HTTP requests of a job wait, for at most 90 s", PauseAsync);
        routes.Delete("/v1/ingress/pause/{id}", "Ends the pause of a job", ResumeAsync);
    }

    private async Task BeginAsync(ApiRequest request)
    {
        var page = PageOf(await request.ReadJsonAsync<MaintenanceRequest>(MaxBodyBytes, "a maintenance page"));
        var job = await FindJobAsync(request);
        var urls = UrlsOf(request, job, page);
        if (urls.Count == 0)
            throw ApiException.BadRequest($"job \"{job.Id.Id}\" has no HTTP address at which a page could be shown. To list addresses: pbm ingress status");

        await records.ChangeAsync(JobMaintenance.KeyOf(job.Id), _ => new JobMaintenance(job.Job.CreateIndex, page), request.Aborted);
        await request.WriteJsonAsync(new MaintenanceModel(urls), request.Region.State.Index);
    }

    private async Task EndAsync(ApiRequest request)
    {
        await records.DeleteAsync(JobMaintenance.KeyOf((await FindJobAsync(request)).Id), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private async Task PauseAsync(ApiRequest request)
    {
        var job = await FindJobAsync(request);
        ChangeEndpoints.DemandIdle(job);
        var key = JobPause.KeyOf(job.Id);
        await records.ChangeAsync(key, _ => new JobPause(request.Time.GetUtcNow() + JobPause.Longest), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private async Task ResumeAsync(ApiRequest request)
    {
        await records.DeleteAsync(JobPause.KeyOf((await FindJobAsync(request)).Id), request.Aborted);
        request.SetIndex(request.Region.State.Index);
    }

    private static async Task<JobState> FindJobAsync(ApiRequest request) => (await request.ReadOnceAsync()).FindJob(request.JobId) ?? throw ApiException.NotFound("job not found");

    private static List<string> UrlsOf(ApiRequest request, JobState job, MaintenancePage page) => JobClaim.Of(job.Job, page) is not { } claim ? [] :
    [
        .. ServiceOffer.Of(claim, request.Options.IngressTags)
            .SelectMany(offer => offer.Rule.Addresses)
            .Where(address => address.Protocol is IngressProtocol.Http or IngressProtocol.Https)
            .Select(address => address.ToString())
            .Distinct(),
    ];

    private static MaintenancePage PageOf(MaintenanceRequest body)
    {
        var (html, allowed) = (body.Page ?? "", body.Allow ?? []);
        if (Encoding.UTF8.GetByteCount(html) is > MaintenancePage.MaxBytes and var bytes)
            throw ApiException.BadRequest($"the page has {bytes} bytes, more than {MaintenancePage.MaxBytes}. Load its pictures and styles from another host");
        if (allowed.Count > MaxAllowed)
            throw ApiException.BadRequest($"found {allowed.Count} allowed addresses, more than {MaxAllowed}. Use blocks such as 10.0.0.0/8");
        try
        {
            return new MaintenancePage(html, [.. allowed.Select(text => RuleReader.Network(text ?? "").ToString())]);
        }
        catch (FormatException e)
        {
            throw ApiException.BadRequest($"invalid allowed address: {e.Message}");
        }
    }
}
