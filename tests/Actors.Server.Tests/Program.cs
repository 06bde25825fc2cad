using System.Globalization;
using Actors.Server.Hosting;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.RegionLog;
using DotNetty.Buffers;
using DotNetty.Transport.Channels.Sockets;

// What tests need a process of its own for.
switch (args)
{
    case ["write-until-killed", var dataDir]:
        await WriteUntilKilledAsync(dataDir);
        return 0;
    case ["connect-servers"]:
        await using (await TestCluster.StartAsync(2))
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"pooled buffers: {PooledByteBufferAllocator.Default.Metric.HeapArenas().Count}"));
        Console.WriteLine($"channel: {new TcpSocketChannel().Id.AsLongText()}");
        return 0;
    default:
        Console.Error.WriteLine("expected: write-until-killed <data folder>, or connect-servers");
        return 1;
}

// Writes as fast as it can, and says what was acknowledged.
static async Task WriteUntilKilledAsync(string dataDir)
{
    await using var server = await LogServer.StartAsync(new StorageOptions(), dataDir);
    var output = Console.Out;
    await Task.WhenAll(Enumerable.Range(1, 50).Select(async number =>
    {
        var node = server.Node(number);
        await node.RegisterAsync();
        for (var i = 0; ; i++)
        {
            var written = await node.WriteAsync(node.Status($"{i}"));
            lock (output)
                output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{number} {i} {written.Index}"));
        }
    }));
}
