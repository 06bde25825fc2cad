using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Machine;
using Actors.Tls;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Ingress;

/// <summary>Writes the certificates that the servers send into the proxy's directory. A certificate is only ever replaced by another one, until it has expired.</summary>
internal sealed partial class CertificateWriter(string proxyDirectory, TimeProvider time, ILogger log)
{
    private const UnixFileMode Closed = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    // The disk may be full.
    private static readonly TimeSpan WriteAgain = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan KeptExpired = TimeSpan.FromDays(1);

    // Previews bring new hosts all the time, and an agent can run for months.
    private static readonly TimeSpan PruneInterval = TimeSpan.FromDays(1);

    private readonly AcmeFiles _files = new(proxyDirectory);
    private readonly ConcurrentDictionary<string, HostCertificate> _unwritten = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _tokens = new(StringComparer.Ordinal);
    private Task _writing = Task.CompletedTask;
    private DateTimeOffset _nextPruning;

    /// <summary>The tokens of the challenges that the proxy answers.</summary>
    public IReadOnlyList<string> Challenges => [.. _tokens.Values];

    /// <summary>Writes in the background. Not for several threads at once.</summary>
    public void Take(HostCertificates frame, CancellationToken cancellationToken)
    {
        foreach (var host in frame.Hosts.Where(host => AcmeFiles.IsHostOrWildcard(host.Host))) _unwritten[host.Host] = host;
        _writing = _writing.ContinueWith(_ => WriteAsync(cancellationToken), cancellationToken, TaskContinuationOptions.None, TaskScheduler.Default).Unwrap();
    }

    private async Task WriteAsync(CancellationToken cancellationToken)
    {
        while (!_unwritten.IsEmpty)
        {
            try
            {
                ThisMachine.Files.CreateDirectory(proxyDirectory, Closed);
                ThisMachine.Files.CreateDirectory(_files.Directory, Closed);
                if (time.GetUtcNow() >= _nextPruning) DeleteExpired();
                foreach (var next in _unwritten)
                {
                    Write(next.Value);
                    _unwritten.TryRemove(next);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                LogUnwritten(_files.Directory, e.Message, WriteAgain);
                await Task.Delay(WriteAgain, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private void Write(HostCertificate host)
    {
        var (certificate, challenge) = (_files.CertificateOf(host.Host), _files.ChallengeOf(host.Host));
        if (host.Pem.Length > 0 && !(File.Exists(certificate) && File.ReadAllText(certificate) == host.Pem)) PemFiles.Replace(certificate, host.Pem, isSecret: true);
        if (host.KeyAuthorization.Length > 0)
        {
            PemFiles.Replace(challenge, host.KeyAuthorization, isSecret: false);
            _tokens[host.Host] = AcmeFiles.TokenOf(host.KeyAuthorization);
        }
        else
        {
            File.Delete(challenge);
            _tokens.TryRemove(host.Host, out _);
        }
    }

    private void DeleteExpired()
    {
        _nextPruning = time.GetUtcNow() + PruneInterval;
        foreach (var file in Directory.GetFiles(_files.Directory, "*.pem").Where(IsExpired)) File.Delete(file);
    }

    private bool IsExpired(string file)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(file));
            return certificate.NotAfter.ToUniversalTime() + KeptExpired < time.GetUtcNow().UtcDateTime;
        }
        catch (CryptographicException)
        {
            // A damaged file is of no use either.
            return true;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot write certificates to {Directory}: {Problem} Retrying in {Pause}")]
    private partial void LogUnwritten(string directory, string problem, TimeSpan pause);
}
