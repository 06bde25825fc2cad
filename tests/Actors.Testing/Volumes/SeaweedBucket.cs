namespace Actors.Testing.Volumes;

/// <summary>An S3 store of SeaweedFS, whose program <c>weed</c> must be in the PATH.</summary>
public sealed class SeaweedBucket : IAsyncDisposable
{
    private const string Identities = """
        {"identities":[{"name":"actors","credentials":[{"accessKey":"key","secretKey":"secret"}],"actions":["Admin","Read","Write","List"]}]}
        """;

    private readonly TemporaryFolder _folder = new("seaweed-");
    private readonly int[] _ports = FreePorts.Take(8);
    private readonly PbmProcess _store;

    public SeaweedBucket()
    {
        File.WriteAllText(_folder.At("s3.json"), Identities);
        var ports = ((string[])["s3", "master", "volume", "filer"])
            .Select((part, i) => $"-{part}.port={_ports[2 * i]} -{part}.port.grpc={_ports[(2 * i) + 1]}");
        var arguments = $"server -dir={_folder.Path} -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=20 "
            + $"-volume.preStopSeconds=0 -s3 -s3.config={_folder.At("s3.json")} -s3.port.iceberg=0 {string.Join(' ', ports)}";
        _store = PbmProcess.StartProgram("weed", arguments.Split(' '));
    }

    /// <summary>The block <c>s3</c> of an agent's configuration.</summary>
    public string Access => $$"""s3 { endpoint = "{{Endpoint}}", access-key-id = key, secret-access-key = secret }""";

    /// <summary>The configuration that makes the bucket "backups" a region's target.</summary>
    public string BackupSettings => $$"""server.backups { target = "s3://backups/region", {{Access}} }""";

    /// <summary>Where the objects of the bucket "backups" can be read and changed without a signature.</summary>
    public string Filer => $"http://127.0.0.1:{_ports[6]}/buckets/backups";

    public int Port => _ports[0];

    private string Endpoint => $"http://127.0.0.1:{Port}";

    /// <summary>Creates the bucket "backups" with Object Lock, which keeps each version of an object for a day.</summary>
    public async Task CreateLockedAsync()
    {
        const string Put = "curl -fsS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 -u key:secret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X PUT";
        const string Retention = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
            + "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => VolumeRegion.ShellAsync($"{Put} -H 'x-amz-bucket-object-lock-enabled: true' {Endpoint}/backups"),
            _ => true,
            "the bucket exists",
            VolumeRegion.Patience);
        await VolumeRegion.ShellAsync($"{Put} -H 'Content-Type: application/xml' -d '{Retention}' '{Endpoint}/backups?object-lock='");
    }

    public Task KillAsync() => _store.KillHardAsync();

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        _folder.Dispose();
    }
}
