using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Actors.Contracts.Jobs;

namespace Actors.Server.Following;

public sealed record GitCommit(string Id, string Subject, string Author)
{
    internal string Short => Id[..7];

    /// <summary>As in a job's history.</summary>
    public override string ToString() => $"{Short} {Subject}";
}

/// <param name="Path">Within the repository.</param>
/// <param name="Problem">Why it is no text that can be used; null: it is.</param>
public sealed record GitFile(string Path, string Text, string? Problem = null);

/// <summary>The job files of a commit.</summary>
public sealed record GitSnapshot(GitCommit Commit, IReadOnlyList<GitFile> Files);

/// <summary>Reads job files from git's objects. Nothing is checked out and no history is kept, so links, filters and force pushes need no care.</summary>
/// <param name="work">A directory that exists only while git runs.</param>
public sealed class GitRepository(FollowSource source, string work, GitLimits limits, TimeProvider time)
{
    public const int MaxFiles = 500;

    private const string Clone = "repository.git";
    private const string LinkMode = "120000";
    private const string SmallFiles = "--filter=blob:limit=128k";
    private const string NoFiles = "--filter=blob:none";

    /// <summary>The endings of job files' names.</summary>
    public static IReadOnlyList<string> Endings { get; } = [".nomad.hcl", ".nomad", ".nomad.json"];

    /// <summary>The job files of the branch's newest commit.</summary>
    /// <param name="known">The result of an earlier call. It is returned if the branch has not moved.</param>
    /// <exception cref="GitException">The repository cannot be read.</exception>
    public async Task<GitSnapshot> ReadAsync(GitSnapshot? known, CancellationToken cancellationToken)
    {
        try
        {
            using var git = new GitProcess(source, work, limits, time);
            var reference = source.Branch.Length > 0 ? $"refs/heads/{source.Branch}" : "HEAD";
            var head = (await TextAsync(git, ["ls-remote", "--", source.Url, reference], cancellationToken).ConfigureAwait(false))
                .Split('\n').Select(line => line.Split('\t')).FirstOrDefault(parts => parts is [_, var name] && name == reference)?[0]
                ?? throw new GitException($"The repository has no {(source.Branch.Length > 0 ? $"branch \"{source.Branch}\"" : "default branch")}. Push it, or choose another one with -branch.");
            return head == known?.Commit.Id ? known : await FetchAsync(git, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new GitException($"Cannot store the repository on the leader: {e.Message}", e);
        }
    }

    // Azure Repos offers filters and refuses size limits. Each server words its refusal differently, so any failure leads to the next filter.
    private async Task<GitSnapshot> FetchAsync(GitProcess git, CancellationToken cancellationToken)
    {
        foreach (var filter in (string[])[SmallFiles, NoFiles])
        {
            try
            {
                return await FetchAsync(git, filter, cancellationToken).ConfigureAwait(false);
            }
            catch (GitException e) when (e.IsExitCode)
            {
                if (Directory.Exists(Path.Combine(work, Clone))) Directory.Delete(Path.Combine(work, Clone), recursive: true);
            }
        }

        return await FetchAsync(git, "--no-filter", cancellationToken).ConfigureAwait(false);
    }

    /// <param name="filter">Selects the files that are downloaded only if they are read.</param>
    private async Task<GitSnapshot> FetchAsync(GitProcess git, string filter, CancellationToken cancellationToken)
    {
        string[] branch = source.Branch.Length > 0 ? [$"--branch={source.Branch}"] : [];
        string[] clone = ["clone", "--quiet", "--bare", "--template=", "--depth=1", "--no-tags", filter, .. branch, "--", source.Url, Clone];
        await TextAsync(git, clone, cancellationToken).ConfigureAwait(false);
        var commit = (await TextAsync(git, [$"--git-dir={Clone}", "log", "-1", "--format=%H%x00%s%x00%an"], cancellationToken).ConfigureAwait(false)).Split('\0');

        // Each entry is "<mode> <type> <object>\t<path>".
        string[] folder = source.Folder.Length > 0 ? [source.Folder + "/"] : [];
        var entries = (await TextAsync(git, [$"--git-dir={Clone}", "ls-tree", "-r", "-z", "HEAD", "--", .. folder], cancellationToken).ConfigureAwait(false))
            .Split('\0', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t', 2)).Select(parts => (Fields: parts[0].Split(' '), Path: parts[1]))
            .Where(entry => entry.Fields[1] == "blob" && Endings.Any(ending => entry.Path.EndsWith(ending, StringComparison.Ordinal))).ToList();
        if (entries.Count > MaxFiles) throw new GitException($"The folder has {entries.Count} job files, and the limit is {MaxFiles}. Follow its subfolders separately.");

        // Otherwise cat-file connects once for each file.
        var objects = string.Concat(entries.Select(entry => entry.Fields[2] + "\n"));
        string[] fetch = [$"--git-dir={Clone}", "-c", "fetch.negotiationAlgorithm=noop", "fetch", "--quiet", "--no-tags", NoFiles, "--stdin", "origin"];
        if (filter == NoFiles && entries.Count > 0) await git.RunAsync(fetch, objects, cancellationToken).ConfigureAwait(false);

        // Each answer is "<object> blob <size>\n<content>\n".
        var blobs = await git.RunAsync([$"--git-dir={Clone}", "cat-file", "--batch"], objects, cancellationToken).ConfigureAwait(false);
        List<GitFile> files = [];
        var at = 0;
        foreach (var (fields, path) in entries)
        {
            var end = Array.IndexOf(blobs, (byte)'\n', at);
            if (Encoding.ASCII.GetString(blobs, at, end - at).Split(' ') is not [_, "blob", var length]) throw new GitException($"The git server did not send {ForeignText.Line(path)}.");
            var size = int.Parse(length, CultureInfo.InvariantCulture);
            files.Add(FileOf(ForeignText.Line(path), fields[0], blobs.AsSpan(end + 1, size)));
            at = end + size + 2;
        }

        return new GitSnapshot(new GitCommit(commit[0], ForeignText.Cut(ForeignText.Line(commit[1]), 150), ForeignText.Cut(ForeignText.Line(commit[2]), 100)), files);
    }

    private static GitFile FileOf(string path, string mode, ReadOnlySpan<byte> content) =>
        mode == LinkMode ? new GitFile(path, "", "symbolic links are not followed. Commit the file itself")
        : content.Length > JobSubmission.MaxSource ? new GitFile(path, "", $"the file has {content.Length} bytes, and the limit is {JobSubmission.MaxSource}")
        : !Utf8.IsValid(content) ? new GitFile(path, "", "the file is not UTF-8. Save it with this encoding")
        : new GitFile(path, Encoding.UTF8.GetString(content).TrimStart('\uFEFF'));

    private static async Task<string> TextAsync(GitProcess git, string[] arguments, CancellationToken cancellationToken) =>
        Encoding.UTF8.GetString(await git.RunAsync(arguments, "", cancellationToken).ConfigureAwait(false));
}
