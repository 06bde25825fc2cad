using System.Diagnostics;
using System.Text.Json;

namespace Actors.CsiDriver;

internal sealed record StoredVolume(string Id, string Name, string Kind, string? Zone)
{
    public long Bytes { get; set; }

    /// <summary>The token of each node's attachment, which its calls must bring.</summary>
    public Dictionary<string, string> Attached { get; init; } = [];

    /// <summary>Staging path by node.</summary>
    public Dictionary<string, string> Staged { get; init; } = [];

    public List<PublishedTarget> Published { get; init; } = [];

    public bool IsDisk => Kind is "disk" or "block";

    public bool IsUsedOn(string node) => Staged.ContainsKey(node) || Published.Exists(target => target.Node == node);
}

/// <param name="Device">The loop device of a block volume.</param>
internal sealed record PublishedTarget(string Node, string Path, string? Device);

internal sealed record StoredSnapshot(string Id, string Name, string Source, string Kind, long Bytes, DateTime Created);

internal sealed record ProviderState(List<StoredVolume> Volumes, List<StoredSnapshot> Snapshots)
{
    public StoredVolume? Find(string id) => Volumes.Find(volume => volume.Id == id);

    public StoredVolume Get(string id) => Find(id) ?? throw new RpcException(new Status(StatusCode.NotFound, $"there is no volume {id}"));
}

/// <summary>The storage system: a directory that the plugins of all nodes share.</summary>
internal sealed class StorageProvider(Switches switches)
{
    public string At(string name) => Path.Combine(switches.Provider, name);

    /// <summary>The directory or the disk image of a volume or a snapshot.</summary>
    public string DataOf(string id) => Path.Combine(Directory.CreateDirectory(At("data")).FullName, Uri.EscapeDataString(id));

    /// <summary>Runs a step while no other plugin changes the state, and stores the state if the step succeeds.</summary>
    public async Task<T> ChangeAsync<T>(Func<ProviderState, T> step)
    {
        await using var held = await LockAsync("state");
        var file = At("state.json");
        var state = File.Exists(file) ? JsonSerializer.Deserialize<ProviderState>(File.ReadAllText(file))! : new ProviderState([], []);
        var result = step(state);
        File.WriteAllText(file + ".new", JsonSerializer.Serialize(state));
        File.Move(file + ".new", file, overwrite: true);
        return result;
    }

    public Task<Nothing> ChangeAsync(Action<ProviderState> step) => ChangeAsync(state =>
    {
        step(state);
        return new Nothing();
    });

    public async Task<FileStream> LockAsync(string name)
    {
        while (true)
        {
            if (TryLock(name) is { } held) return held;
            await Task.Delay(10);
        }
    }

    public FileStream? TryLock(string name)
    {
        var file = Path.Combine(Directory.CreateDirectory(At("locks")).FullName, Uri.EscapeDataString(name));
        try
        {
            return new FileStream(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Runs a program, and returns its output.</summary>
    public static string Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var output = process.StandardOutput.ReadToEnd();
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? output.Trim() : throw new RpcException(new Status(StatusCode.Internal, $"{program} failed: {errors.Trim()}"));
    }
}
