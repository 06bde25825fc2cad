using System.Text.Json;
using Actors.Ingress;
using Actors.Machine;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Ingress;

/// <summary>What the region's jobs ask of the ingress. It is kept in a file for a machine that starts while no server is reachable.</summary>
internal sealed partial class ClaimStore(string file, ILogger log)
{
    private volatile IReadOnlyList<JobClaim> _current = [];
    private byte[] _packed = JobClaim.Pack([]);
    private Task _writing = Task.CompletedTask;

    /// <summary>The same object while nothing changes.</summary>
    public IReadOnlyList<JobClaim> Current => _current;

    public void Load()
    {
        try
        {
            if (File.Exists(file)) TryRead(File.ReadAllBytes(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogProblem(file, e.Message);
        }
    }

    /// <summary>Takes what a server has sent, and writes it in the background. Not for several threads at once.</summary>
    public void Take(byte[] packed)
    {
        if (!packed.AsSpan().SequenceEqual(_packed) && TryRead(packed)) _writing = _writing.ContinueWith(_ => Write(packed), TaskScheduler.Default);
    }

    private bool TryRead(byte[] packed)
    {
        try
        {
            (_current, _packed) = (JobClaim.Unpack(packed), packed);
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidDataException)
        {
            LogProblem(file, e.Message);
            return false;
        }
    }

    private void Write(byte[] packed)
    {
        try
        {
            // It has the hashes of passwords.
            AtomicFile.Write(file, packed, AtomicFileOptions.OwnerOnly | AtomicFileOptions.NoFlush);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogProblem(file, e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot keep the addresses of jobs in {File}: {Problem}")]
    private partial void LogProblem(string file, string problem);
}
