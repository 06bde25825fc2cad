using System.Formats.Tar;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes.Unsaved;

internal sealed record EarlierCopy(string Folder, StoredRun Stored)
{
    /// <returns>The size of the new archive in bytes. A run whose files are in their container gets none.</returns>
    public long Pack(string archive)
    {
        if (Stored.Run.Container is not null) return 0;
        using var file = File.Create(archive);
        TarFile.CreateFromDirectory(Path.Combine(Folder, "files"), file, includeBaseDirectory: false);
        file.Flush(flushToDisk: true);
        return file.Length;
    }
}

// COMPAT(0.5): it kept a directory for each task, which had a tree of files for each run. Only the hash in its name tells the task.
internal sealed class EarlierCopies(string root)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'";

    private readonly string[] _places = Directory.Exists(root) ? Directory.GetDirectories(root, "*-*") : [];

    public List<EarlierCopy> Of(Job job, string group, string task)
    {
        if (_places.Length == 0) return [];
        var hash = Hash(string.Join('\0', job.Namespace, job.Id, job.CreateIndex, group, task));
        var place = Array.Find(_places, path => path.EndsWith(hash, StringComparison.Ordinal) && Directory.Exists(path));
        if (place is null) return [];

        var tasks = job.TaskGroups.Where(own => own.Name == group).SelectMany(own => own.Tasks).Where(own => own.Name == task);
        var folders = tasks.SelectMany(own => own.VolumeMounts).Select(mount => mount.Destination.TrimEnd('/')).ToList();
        List<EarlierCopy> copies = [];
        foreach (var folder in Directory.GetDirectories(place))
        {
            if (Path.GetFileName(folder).Split('_') is not [var stamp, var id] || !AllocationId.TryParse(id, out var allocation)) continue;
            var at = DateTimeOffset.ParseExact(stamp, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
            var (driver, container) = ReadContainer(folder);
            var run = new KeptRun(Hash(folder)[..12], new JobId(job.Namespace, job.Id), group, task, allocation)
            {
                JobCreateIndex = job.CreateIndex,
                StartedAt = at,
                EndedAt = at,
                Container = container,
            };
            var taken = folders.Where(path => File.GetLastWriteTimeUtc(Path.Combine(place, $"taken-{Hash(path)}")) >= at);
            copies.Add(new EarlierCopy(folder, new StoredRun(run, driver) { WrittenSince = at, TakenFolders = [.. taken], IsPartial = true }));
        }

        return copies;
    }

    public async Task RemoveAsync(DateTimeOffset before, Func<string, string?, Task> removeContainer)
    {
        foreach (var place in _places.Where(path => Directory.Exists(path) && Directory.GetLastWriteTimeUtc(path) < before))
        {
            foreach (var (driver, container) in Directory.GetDirectories(place).Select(ReadContainer))
                await removeContainer(driver, container).ConfigureAwait(false);
            FileTrees.Delete(place);
        }
    }

    private static (string Driver, string? Container) ReadContainer(string folder)
    {
        var mark = Path.Combine(folder, "container");
        return File.Exists(mark) && File.ReadAllText(mark).Split(' ') is [var driver, var name] ? (driver, name) : ("", null);
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..16];
}
