using System.Net.Sockets;
using Actors.Client.Tasks.Hooks;
using Actors.Drivers;
using Actors.Machine;
using Microsoft.Win32.SafeHandles;

namespace Actors.Client.TaskApi;

/// <summary>The listening Unix socket of one task.</summary>
internal sealed class TaskSocket : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    // The users within an image are not known here. Other users of the node can't enter the allocation's directory, and every request needs a token.
    private const UnixFileMode AnyUser = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    private readonly SafeFileHandle _folder;
    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    /// <param name="path">Where the task finds it.</param>
    /// <exception cref="IOException">It cannot be created.</exception>
    /// <exception cref="TaskHookException">It cannot be given to the task's user.</exception>
    public TaskSocket(TaskStart start, string path)
    {
        // The path of a socket has at most 107 bytes, and that of an allocation is often longer. This one is short.
        _folder = Libc.OpenDirectory(Path.GetDirectoryName(path)!, out var problem) ?? throw new IOException($"Cannot open {Path.GetDirectoryName(path)}: error {problem}");
        try
        {
            var place = $"/proc/self/fd/{_folder.DangerousGetHandle()}/{Path.GetFileName(path)}";
            File.Delete(place);

            // The file gets the mode that the socket has before: changing it later could follow a link of the task.
            using (var socket = new SafeFileHandle(_socket.Handle, ownsHandle: false)) ThisMachine.Files.SetMode(socket, OwnerOnly);
            _socket.Bind(new UnixDomainSocketEndPoint(place));
            if (start.Driver.Capabilities.Isolation == FileSystemIsolation.Image) Libc.SetMode(place, AnyUser);
            else TaskOwner.GiveFile(start, place);
            _socket.Listen();
        }
        catch (Exception e)
        {
            Dispose();
            if (e is SocketException or IOException or UnauthorizedAccessException) throw new IOException($"Cannot create {path}: {e.Message}", e);
            throw;
        }
    }

    /// <summary>The next connection; null when the socket was closed.</summary>
    public async Task<Socket?> AcceptAsync()
    {
        while (true)
        {
            try
            {
                return await _socket.AcceptAsync().ConfigureAwait(false);
            }
            catch (Exception e) when (e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.InvalidArgument or SocketError.NotSocket })
            {
                return null;
            }
            catch (SocketException)
            {
                // The caller was gone before it was accepted, or the agent has too many open files for a moment.
                await Task.Delay(TimeSpan.FromMilliseconds(100)).ConfigureAwait(false);
            }
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
        _folder.Dispose();
    }
}
