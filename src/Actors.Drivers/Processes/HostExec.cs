using Actors.Machine;
using System.Threading.Channels;

namespace Actors.Drivers.Processes;

/// <summary>A command of the host with its streams held here, with a terminal if that is asked.</summary>
internal sealed class HostExec : IDriverExec
{
    private const int PieceSize = 32 * 1024;
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(200);

    // How long what a command left running may hold up the end of its output.
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    private readonly IChildProcess _process;
    private readonly Channel<ExecOutput> _output = Channel.CreateBounded<ExecOutput>(16);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _reading;

    private HostExec(IChildProcess process)
    {
        _process = process;
        _reading = Task.WhenAll(CopyOutputAsync(isError: false), CopyOutputAsync(isError: true));
        _ = CompleteAsync();
    }

    public Task<int> Exited => _process.Exited;

    /// <summary>Starts a command.</summary>
    /// <exception cref="DriverException">It can't be started.</exception>
    public static HostExec Start(ProgramStart program, ExecRequest request)
    {
        try
        {
            return new HostExec(ThisMachine.Processes.Start(program, request.Tty ? new TerminalSize(request.Columns, request.Rows) : null));
        }
        catch (MachineException e)
        {
            throw new DriverException(e.Message, recoverable: false, e);
        }
        catch (Exception e) when (e is IOException or System.ComponentModel.Win32Exception)
        {
            throw new DriverException($"could not run {program.Command[0]}: {e.Message}", recoverable: true, e);
        }
    }

    public IAsyncEnumerable<ExecOutput> ReadAsync(CancellationToken cancellationToken) => _output.Reader.ReadAllAsync(cancellationToken);

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        try
        {
            if (!Exited.IsCompleted) await _process.WriteAsync(data, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The command closed its input, or ended.
            return;
        }
    }

    public ValueTask CloseInputAsync(CancellationToken cancellationToken) => Exited.IsCompleted ? default : _process.CloseInputAsync(cancellationToken);

    public ValueTask ResizeAsync(int columns, int rows, CancellationToken cancellationToken)
    {
        if (columns > 0 && rows > 0 && !Exited.IsCompleted) _process.Resize(new TerminalSize(columns, rows));
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (!Exited.IsCompleted) _process.Kill();
        await Exited.ConfigureAwait(false);
        await _stop.CancelAsync().ConfigureAwait(false);
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _process.Dispose();
        _stop.Dispose();
    }

    private async Task CompleteAsync()
    {
        await Exited.ConfigureAwait(false);

        // In steps: after this process stood still, a single timer could fire before the last output is read.
        for (var waited = TimeSpan.Zero; waited < Linger && !_reading.IsCompleted; waited += Look)
            await Task.WhenAny(_reading, Task.Delay(Look)).ConfigureAwait(false);
        // Readers that still wait for what the command left running are not waited for; who reads slowly still gets everything.
        while (!_reading.IsCompleted && _output.Reader.Count > 0) await Task.Delay(Look).ConfigureAwait(false);
        _output.Writer.TryComplete();
    }

    private async Task CopyOutputAsync(bool isError)
    {
        try
        {
            var buffer = new byte[PieceSize];
            int read;
            while ((read = await _process.ReadAsync(isError, buffer, _stop.Token).ConfigureAwait(false)) > 0)
                await _output.Writer.WriteAsync(new ExecOutput(isError, buffer.AsMemory(0, read).ToArray()), _stop.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ChannelClosedException or IOException or ObjectDisposedException)
        {
            // Nobody wants the rest.
            return;
        }
    }
}
