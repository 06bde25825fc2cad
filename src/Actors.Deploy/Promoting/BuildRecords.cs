using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.JobSpec;
using Actors.State.Images;

namespace Actors.Deploy.Promoting;

/// <summary>Keeps the record of a build as an attachment of one of its images, so that the region deletes both together.</summary>
internal static class BuildRecords
{
    private const string MediaType = "application/vnd.actors.build.v1+json";

    /// <summary>Adds the services to the target's record.</summary>
    public static void AddServices(DeployTarget target, IEnumerable<(LocalService Local, BuiltService Built)> services, Job job)
    {
        foreach (var (local, built) in services)
        {
            if (TasksOf(job).FirstOrDefault(task => SchemaMeta.Runs(task, built)) is not { } task) continue;
            var settings = target.Options.Settings.Services.GetValueOrDefault(built.Name) ?? new ServiceSettings();

            // The same build must give the same record, whatever was uploaded for it.
            var stored = built with { Image = built.Image with { UploadedBytes = 0, ReusedBytes = 0 } };
            var configuration = JsonNode.Parse(ManifestWriter.WriteConfiguration(local.Image.Configuration, layers: []))!.AsObject();
            var recorded = new RecordedService(
                stored, configuration, settings.BuildEnv.ToDictionary(), task.Driver, local.IsSite, IsAdded: settings.Build.Length > 0);
            target.Build.Services.Add(recorded with { Arguments = local.Arguments?.ToDictionary() });
        }
    }

    /// <summary>Stores the target's record for a job. A failure is only a note, because the deployment does not need it.</summary>
    public static async Task StoreAsync(DeployTarget target, Job job)
    {
        var record = target.Build;
        if (record.Services.Count == 0) return;
        try
        {
            record.Hook = await TryBuildHookAsync(target).ConfigureAwait(false);
            var json = JsonSerializer.SerializeToUtf8Bytes(record, BuildJson.Default.BuildRecord);
            await target.Images.AttachAsync(record.Services[0].Built.Image, TagOf(job), MediaType, json, target.Cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DeployException or HttpRequestException)
        {
            target.AddNote($"This release cannot be promoted. {e.Message}");
        }
    }

    /// <returns>Null if no record belongs to this version of the job.</returns>
    public static async Task<BuildRecord?> FindAsync(ImageUploader store, Job job, CancellationToken cancellation)
    {
        var ofImages = ImageUse.ImagesOf(job).Select(name => RegionImage.Parse(name)?.Repository).OfType<string>();
        foreach (var repository in ofImages.Union(ImageUse.BlobsOf(job).Select(blob => blob.Repository)))
        {
            if (await store.FindAttachmentAsync(repository, TagOf(job), cancellation).ConfigureAwait(false) is { } json)
                return JsonSerializer.Deserialize(json, BuildJson.Default.BuildRecord);
        }

        return null;
    }

    public static IEnumerable<JobTask> TasksOf(Job job) => job.TaskGroups.SelectMany(group => group.Tasks);

    /// <summary>Covers what a build or an AppHost decides. Scaling, a rollback and the servers' defaults keep it.</summary>
    internal static string TagOf(Job job)
    {
        var parts = TasksOf(job).SelectMany(PartsOf).Order(StringComparer.Ordinal).Prepend(job.Id);
        return $"{ImageUse.BuildRecordTag}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))))[..16]}";

        static IEnumerable<string> PartsOf(JobTask task) =>
        [
            task.Name,

            // The servers add a digest to the tag of a prebuilt image.
            task.Meta.ContainsKey(TaskMeta.SourceKey) ? task.ConfiguredImage() : task.ConfiguredImage().Split('@', ':')[0],
            .. task.Artifacts.Select(artifact => artifact.Source),
            .. task.Env.Select(variable => $"{variable.Key}={variable.Value}"),
            .. task.Templates.Select(template => template.Data),
        ];
    }

    private static async Task<byte[]?> TryBuildHookAsync(DeployTarget target)
    {
        var programs = target.Build.Services.Select(service => service.Built.Dotnet).Where(program => program?.Version > 0);
        if (programs.Min(program => program?.Version) is not { } version) return null;
        try
        {
            return await File.ReadAllBytesAsync(await target.ProvideHookAsync(version).ConfigureAwait(false), target.Cancellation).ConfigureAwait(false);
        }
        catch (DeployException)
        {
            // A machine that builds only Dockerfiles may have no SDK.
            return null;
        }
    }
}
