using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Machine;

namespace Actors.Server.Storage.Raft;

/// <param name="Id">Of this data folder.</param>
/// <param name="Proposal">The first members that this server has agreed to.</param>
/// <param name="HasLostLog">It had a log, which was damaged.</param>
internal sealed record FormationRecord(string Id, string? Proposal = null, bool HasLostLog = false);

[JsonSerializable(typeof(FormationRecord))]
internal sealed partial class FormationJson : JsonSerializerContext;

/// <summary>What a server must remember until its region has begun.</summary>
internal sealed class RaftFormation
{
    private readonly string _file;
    private volatile FormationRecord _current;

    public RaftFormation(string file)
    {
        _file = file;
        if (File.Exists(file))
        {
            _current = JsonSerializer.Deserialize(File.ReadAllText(file), FormationJson.Default.FormationRecord) ?? throw new StorageException($"{file} is empty: delete it");
            return;
        }

        _current = new FormationRecord(NewId());
        Write();
    }

    public FormationRecord Current => _current;

    /// <summary>Agrees to a proposal, durably.</summary>
    public void Agree(string proposal)
    {
        _current = _current with { Proposal = proposal };
        Write();
    }

    /// <summary>This server begins anew, as another one. It must not begin a region: it had one.</summary>
    public void LoseLog()
    {
        _current = new FormationRecord(NewId(), HasLostLog: true);
        Write();
    }

    /// <summary>What was lost is there again, from the other servers.</summary>
    public void Recover()
    {
        if (!_current.HasLostLog)
            return;
        _current = _current with { HasLostLog = false };
        Write();
    }

    private static string NewId() => Guid.NewGuid().ToString("N");

    private void Write()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_file)!);
        AtomicFile.Write(_file, JsonSerializer.SerializeToUtf8Bytes(_current, FormationJson.Default.FormationRecord));
    }
}
