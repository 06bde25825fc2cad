using System.Globalization;
using System.IO.Pipes;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Actors.Machine;

/// <summary>Connects processes of one user by a path. On Linux it is a Unix socket, which can pass files. Elsewhere it is a named pipe.</summary>
public sealed class LocalChannel : IDisposable
{
    private const PipeOptions Options = PipeOptions.Asynchronous | PipeOptions.CurrentUserOnly;

    // Between two callers, a pipe is busy for a moment.
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(1);

    private readonly string _path;
    private readonly Socket? _listener;

    /// <summary>Listens. An earlier listener's path is replaced.</summary>
    public LocalChannel(string path)
    {
        _path = path;
        if (!ThisMachine.HasNamespaces)
        {
            File.WriteAllText(path, "");
            return;
        }

        // A socket deletes the path that it was bound to when it is closed, though its successor has that path by then. So this one gets the path afterwards.
        var own = Path.Combine(Path.GetDirectoryName(path)!, string.Create(CultureInfo.InvariantCulture, $"p{Environment.ProcessId}"));
        File.Delete(own);
        _listener = NewSocket();
        _listener.Bind(new UnixDomainSocketEndPoint(own));
        ThisMachine.Files.SetMode(own, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        _listener.Listen();
        File.Move(own, path, overwrite: true);
    }

    /// <returns>Null: nobody listens. The path may be left by a process that was killed.</returns>
    public static async Task<Stream?> ConnectAsync(string path, CancellationToken cancellationToken)
    {
        if (!File.Exists(path)) return null;
        try
        {
            return await (ThisMachine.HasNamespaces ? ConnectSocketAsync(path, cancellationToken) : ConnectPipeAsync(PipeOf(path), Options, cancellationToken))
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return null;
        }
    }

    /// <summary>Connects to the program at a <c>unix://</c> or <c>npipe://</c> address.</summary>
    public static Task<Stream> ConnectAsync(Uri address, CancellationToken cancellationToken) => address.Scheme == "npipe"
        ? ConnectPipeAsync(address.Segments[^1], PipeOptions.Asynchronous, cancellationToken)
        : ConnectSocketAsync(address.AbsolutePath, cancellationToken);

    public async Task<Stream> AcceptAsync(CancellationToken cancellationToken)
    {
        if (_listener is not null) return new NetworkStream(await _listener.AcceptAsync(cancellationToken).ConfigureAwait(false), ownsSocket: true);
        var pipe = new NamedPipeServerStream(PipeOf(_path), PipeDirection.InOut, NamedPipeServerStream.MaxAllowedServerInstances, PipeTransmissionMode.Byte, Options);
        await DisposeUnlessAsync(pipe, pipe.WaitForConnectionAsync(cancellationToken)).ConfigureAwait(false);
        return pipe;
    }

    public void Dispose() => _listener?.Dispose();

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static string PipeOf(string path) => $"actors-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Path.GetFullPath(path))), 0, 8)}";

    private static async Task<Stream> ConnectSocketAsync(string path, CancellationToken cancellationToken)
    {
        var (address, socket) = (new UnixDomainSocketEndPoint(path), NewSocket());
        await DisposeUnlessAsync(socket, socket.ConnectAsync(address, cancellationToken).AsTask()).ConfigureAwait(false);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static async Task<Stream> ConnectPipeAsync(string name, PipeOptions options, CancellationToken cancellationToken)
    {
        var pipe = new NamedPipeClientStream(".", name, PipeDirection.InOut, options);
        try
        {
            await DisposeUnlessAsync(pipe, pipe.ConnectAsync(ConnectWithin, cancellationToken)).ConfigureAwait(false);
            return pipe;
        }
        catch (Exception e) when (e is TimeoutException or UnauthorizedAccessException)
        {
            throw new IOException($"Cannot connect to the pipe {name}: {e.Message}", e);
        }
    }

    private static async Task DisposeUnlessAsync(IDisposable connection, Task connecting)
    {
        try
        {
            await connecting.ConfigureAwait(false);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}
