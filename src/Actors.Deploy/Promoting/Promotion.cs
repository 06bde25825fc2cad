using Actors.Connection.Answers;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Deploying;
using Actors.Deploy.Findings;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Actors.State.Images;
using Actors.State.Jobs;

namespace Actors.Deploy.Promoting;

/// <summary>The release that another environment runs. It takes the place of the build.</summary>
public sealed class Promotion
{
    private const int MostNamedFiles = 10;

    private readonly DeployTarget _source;
    private readonly Job _job;

    internal Promotion(string environment, DeployTarget source, Job job, BuildRecord record)
    {
        Environment = environment;
        Record = record;
        _source = source;
        _job = job;
    }

    public string Environment { get; }

    public ulong Version => _job.Version;

    /// <summary>The latest commit that gives this release, or null.</summary>
    public string? Commit => Commits is [var latest, ..] ? latest : null;

    /// <summary>A sentence that says how the release has failed, or null.</summary>
    public string? Failure { get; private init; }

    /// <summary>All commits that give this release, the latest first.</summary>
    internal IReadOnlyList<string> Commits { get; init; } = [];

    internal BuildRecord Record { get; }

    /// <exception cref="DeployException">The environment runs nothing that can be promoted.</exception>
    public static async Task<Promotion> ReadAsync(string environment, DeployTarget source)
    {
        var advice = $"Deploy it first: pbm up -env {environment}";
        var job = await source.FindJobAsync(source.JobId).ConfigureAwait(false);
        if (job is null || job.Stop == true)
            throw new DeployException($"The environment {environment} does not run (job {source.JobId} in namespace {source.Namespace}). {advice}");
        var record = await BuildRecords.FindAsync(source.Images, job, source.Cancellation).ConfigureAwait(false);
        if (record is null && BuildRecords.TasksOf(job).Any(task => task.Meta.ContainsKey(TaskMeta.SourceKey)))
            throw new DeployException($"Version {job.Version} of {environment} has no recorded build, or was edited afterwards. {advice}");
        return new Promotion(environment, source, job, record ?? new BuildRecord())
        {
            Commits = await FindCommitsAsync(source, job).ConfigureAwait(false),
            Failure = await FindFailureAsync(source, job).ConfigureAwait(false),
        };
    }

    /// <summary>The recorded services that match, as a build would return them.</summary>
    /// <param name="subject">What would be built.</param>
    /// <exception cref="DeployException">None matches.</exception>
    internal BuiltApp Take(string subject, Predicate<RecordedService> matches)
    {
        var services = Record.Services.FindAll(matches);
        if (services.Count == 0)
            throw new DeployException($"{Environment} runs no build of {subject}. Deploy this version there first, or check out the commit that it runs.");
        return new BuiltApp(services.ConvertAll(ToLocal), services[0].Driver, Record.Architecture, LeftOut: [], Note: null);
    }

    /// <returns>The commit that is promoted, or null if none is recorded.</returns>
    /// <exception cref="DeployException">The folder has another commit, whose settings were not tested with these images.</exception>
    internal string? CheckCheckout(SourceOrigin folder, bool isForced, Action<string> note)
    {
        if (folder.Commit is null) return Commit;
        var own = Commits.Where(folder.IsAt).OrderBy(SourceOrigin.HasChanges).FirstOrDefault();
        var problem = $"Settings and mounted files come from this folder, which has the commit {folder.Commit}.";
        if (Commit is not null && own is null && !isForced)
            throw new DeployException($"{problem} Nothing was changed. Run \"git checkout {SourceOrigin.HashOf(Commit)}\" first, or use -force.");
        if (own is null || !folder.IsCommitted)
            note(problem);
        else if (SourceOrigin.HasChanges(own))
            note($"{problem} They may differ from those that {Environment} runs, because it was deployed with uncommitted changes.");
        return own ?? Commit;
    }

    /// <summary>Names the commit that the target runs, and says if the promoted one lacks a part of it, such as a hotfix.</summary>
    /// <returns>Null if it runs this release, or no commit is recorded.</returns>
    internal async Task<string?> DescribeReplacedAsync(DeployTarget target)
    {
        var replaced = target.JobBefore is { } before ? await FindCommitsAsync(target, before).ConfigureAwait(false) : [];
        if (replaced is not [var running, ..]) return null;
        if (Commits.Any(commit => SourceOrigin.AreSame(commit, running))) return null;
        if (Commit is null) return running;

        var missing = await SourceOrigin.CountMissingAsync(target.Options.Folder, Commit, running, target.Cancellation).ConfigureAwait(false);
        return missing == 0 ? running : $"{running}. This goes back: {Environment} lacks {(missing == 1 ? "that commit" : $"{missing} commits that run here")}";
    }

    /// <summary>Adds a doubt for each service of a compose file whose image was built with other arguments than it has here.</summary>
    /// <param name="builds">What would be built, by service.</param>
    internal void CompareArguments(IEnumerable<LocalService> services, IReadOnlyDictionary<string, DockerfileSource> builds, Job job, AppReport report)
    {
        var advice = $"Use the same values in both environments and deploy {Environment} again, or deploy without -from.";
        foreach (var service in services)
        {
            var name = ComposeInput.ServiceOf(service.Source);
            if (!builds.TryGetValue(name, out var source)) continue;
            if (BuildArguments.DescribeDifference(name, source, service.Arguments, Environment) is not { } problem) continue;
            var groups = job.TaskGroups.Where(group => group.Tasks.Any(task => task.Meta.GetValueOrDefault(TaskMeta.SourceKey) == service.Source));
            report.Add(groups.Select(group => Finding.Doubt(group.Name, Evidence.Observed, problem) with { Advice = advice }));
        }
    }

    /// <summary>Compares a job with the promoted one, and gives its prebuilt images the digests that the source runs.</summary>
    /// <param name="plan">Asks the region what a job would change.</param>
    internal async Task<Job> MatchAsync(DeployTarget target, Job job, Func<Job, Task<ApiPlan>> plan)
    {
        var images = new TestedImages(Environment, _job, await TestedImages.ReadDigestsAsync(_source, _job).ConfigureAwait(false));
        var pinned = images.Pin(job, keepsTags: _ => false);
        target.Report.Add(images.FindDoubts(job));
        await CompareFilesAsync(target, job).ConfigureAwait(false);
        if (pinned == job || target.JobBefore is null) return pinned;

        // A digest alone is no reason to replace instances that run it already.
        var own = await TestedImages.ReadDigestsAsync(target, target.JobBefore).ConfigureAwait(false);
        var changes = await plan(job).ConfigureAwait(false);
        var unchanged = (changes.Diff ?? new()).TaskGroups.Where(group => group.Type == DiffTypes.None).Select(group => group.Name).ToHashSet();
        return images.Pin(job, keepsTags: group => unchanged.Contains(group.Name) && images.AreRunBy(group, own));
    }

    /// <exception cref="DeployException">A service was built with other values than the settings have.</exception>
    internal void CheckBuildEnv(IEnumerable<LocalService> services, DeploySettings settings)
    {
        foreach (var service in services)
        {
            var built = Record.Services.First(recorded => recorded.Built.Image == service.Stored).BuildEnv;
            var wanted = (settings.Services.GetValueOrDefault(service.Name) ?? new ServiceSettings()).BuildEnv;
            var differing = string.Join(", ", built.Keys.Union(wanted.Keys).Where(key => built.GetValueOrDefault(key) != wanted.GetValueOrDefault(key)));
            if (differing.Length == 0) continue;
            throw new DeployException($"Cannot promote {service.Name}, because its build_env differs from that of {Environment}: {differing}. "
                + $"These values are compiled into its files, so it would use those of {Environment}. Nothing was changed. "
                + "Use the same values in both, such as a relative URL, or deploy without -from.");
        }
    }

    /// <summary>Compares the images that are not built. A database may differ, because each environment upgrades its own data.</summary>
    /// <exception cref="DeployException">Another service would run an image that the source does not.</exception>
    internal void CheckPrebuiltImages(Job job, Action<string> note)
    {
        var databases = State.Jobs.JobSchema.DatabasesOf(job).Select(database => database.Task.ConfiguredImage()).ToHashSet();
        var differences =
            from task in BuildRecords.TasksOf(job)
            join tested in BuildRecords.TasksOf(_job) on task.Name equals tested.Name
            where IdentityOf(task) != IdentityOf(tested)
            where databases.Contains(task.ConfiguredImage()) || !IsPinOf(task.ConfiguredImage(), tested)
            select (task.Name, Image: task.ConfiguredImage(), Tested: tested.ConfiguredImage());
        foreach (var (name, image, tested) in differences)
        {
            var problem = $"{name} gets the image {image}, but {Environment} runs {tested}.";
            if (!databases.Contains(image))
                throw new DeployException($"{problem} Nothing was changed. Name the same image in both environments.");
            note(problem);
        }
    }

    /// <exception cref="DeployException">A service that still has its source would stop, only because the other environment does not run it.</exception>
    internal void CheckNothingStops(Job? before, Job job, string folder)
    {
        var missing = SourcesOf(before).Except(SourcesOf(job)).Except(Record.Services.Select(service => service.Built.Source));
        if (missing.FirstOrDefault(source => File.Exists(Path.Combine(folder, source))) is { } stopping)
            throw new DeployException($"{Environment} does not run {stopping}, so it would stop here. Run it there too, or deploy without -from.");

        static IEnumerable<string> SourcesOf(Job? version) =>
            version is null ? [] : BuildRecords.TasksOf(version).Select(task => task.Meta.GetValueOrDefault(TaskMeta.SourceKey)).OfType<string>();
    }

    /// <summary>The images that the source runs by digest, for the services of a compose file that name the same tag.</summary>
    /// <param name="written">The images of the file, by service.</param>
    /// <param name="repositories">The beginning of the names of the target's images.</param>
    internal async Task<Dictionary<string, string>> TakePulledAsync(IReadOnlyDictionary<string, string> written, DeployTarget target, string repositories)
    {
        var pulled = new Dictionary<string, string>();
        foreach (var (service, name) in written)
        {
            var tested = BuildRecords.TasksOf(_job).FirstOrDefault(task => ImagePulls.Origin.Read(task.Meta) == name || IsPinOf(name, task));
            if (tested is null) continue;
            pulled[service] = tested.ConfiguredImage();
            if (RegionImage.Parse(pulled[service]) is not { } uploaded || RegionImage.IsOfRegion(name)) continue;
            var repository = ImagePulls.RepositoryOf(repositories, ImageReference.Parse(name));
            await CopyAsync(new Images.StoredImage(uploaded.Repository, uploaded.Digest, [], 0, 0), target, repository, uploaded.Tag).ConfigureAwait(false);
            pulled[service] = StoreAddress.OfImage(repository, uploaded.Tag, uploaded.Digest);
        }

        return pulled;
    }

    /// <summary>The target gets its own copy, so that it does not depend on the other environment's namespace.</summary>
    internal Task<Images.StoredImage> CopyAsync(Images.StoredImage image, DeployTarget target, string repository, string tag)
    {
        var store = _source.Region.Address == target.Region.Address ? target.Images : _source.Images;
        return target.Images.CopyAsync(store, image, repository, tag, target.Cancellation);
    }

    private async Task CompareFilesAsync(DeployTarget target, Job job)
    {
        var own = new MountedFiles(target.Images, target.Cancellation);
        var theirs = new MountedFiles(_source.Images, target.Cancellation);
        foreach (var (service, task, tested) in TaskPair.Of(job, _job))
        {
            var paths = await own.CompareAsync(task, theirs, tested).ConfigureAwait(false);
            if (paths.Count == 0) continue;
            var others = paths.Count > MostNamedFiles ? $" and {paths.Count - MostNamedFiles} more" : "";
            var problem = $"{task.Name} gets other files than it has in {Environment}: {string.Join(", ", paths.Take(MostNamedFiles))}{others}.";
            var advice = $"Mounted files come from this folder. Deploy them to {Environment} first, or copy them into the image.";
            target.Report.Add(Finding.Doubt(service, Evidence.Observed, problem) with { Advice = advice });
        }
    }

    private static bool IsPinOf(string name, JobTask task) => task.ConfiguredImage().StartsWith($"{name}@", StringComparison.Ordinal);

    private static string IdentityOf(JobTask task) => task.ConfiguredImage().Split('@')[^1];

    private static LocalService ToLocal(RecordedService service)
    {
        var built = service.Built;
        return new LocalService(built.Name, built.Source, new LocalImage(service.Configuration, []), built.Program, built.Port, built.IsAspNet)
        {
            IsSite = service.IsSite,
            Dotnet = built.Dotnet,
            Stored = built.Image,
            Arguments = service.Arguments,
        };
    }

    // A version that only scales has no submission.
    private static async Task<IReadOnlyList<string>> FindCommitsAsync(DeployTarget source, Job job)
    {
        var jobs = source.Region.Jobs;
        var history = await jobs.FindVersionsAsync(job.Id, source.Namespace, source.Cancellation).ConfigureAwait(false);
        foreach (var same in (history?.Versions ?? []).Select(version => version.ToJob()).Where(version => JobDecisions.IsSameRelease(version, job)))
        {
            var submission = await jobs.FindSubmissionAsync(job.Id, (long)same.Version, source.Namespace, source.Cancellation).ConfigureAwait(false);
            if (submission?.Commit.Length > 0) return [submission.Commit, .. submission.EarlierCommits];
        }

        return [];
    }

    private static async Task<string?> FindFailureAsync(DeployTarget source, Job job)
    {
        var release = await source.Region.Releases.FindAsync(job.Id, source.Namespace, source.Cancellation).ConfigureAwait(false);
        if (release?.Verdict == "Failing") return release.Finding;
        if (job.Type != JobTypes.Service || job.Stable == true) return null;
        var hasInstances = job.TaskGroups.Any(group => group.Count != 0);
        return hasInstances ? "Its deployment has failed, or has not finished." : "It has never been healthy, and runs no instances.";
    }
}
