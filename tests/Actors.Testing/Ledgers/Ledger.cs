using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Actors.Testing.Ledgers;

/// <summary>
/// The model of a volume with numbered rows. A writer connects, names the rows that it has found, and appends each number that it is sent. Every row
/// has one predecessor, so the last row stands for the whole content; 0 stands for an empty volume.
/// </summary>
public sealed class Ledger : IDisposable
{
    /// <summary>After SIGTERM it writes on for a second or two, as a database does that shuts down.</summary>
    public const string WriterScript = """
        trap 'end=$((SECONDS + 2))' TERM INT
        touch /data/rows && exec 3<>/dev/tcp/127.0.0.1/$1 || exit 1
        echo "$NOMAD_ALLOC_NAME" $(cat /data/rows) >&3
        while [ -z "$end" ] || [ $SECONDS -lt $end ]; do
          read -r row <&3 && echo $row >>/data/rows && echo $row >&3 || exit 1
        done
        """;

    private static readonly TimeSpan RowInterval = TimeSpan.FromMilliseconds(100);

    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.TakeRow(1));
    private readonly Lock _gate = new();
    private readonly Dictionary<long, long> _predecessors = [];
    private readonly List<long> _contents = [0];
    private readonly List<string> _problems = [];
    private Writer _current = new("nobody");
    private IReadOnlySet<long> _expected = new HashSet<long>();
    private long _acknowledged;

    public Ledger()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>How many rows writers have confirmed.</summary>
    public long Acknowledged => Interlocked.Read(ref _acknowledged);

    /// <summary>The contents that the volume may have at this moment.</summary>
    public IReadOnlySet<long> Present => ContentsSince(Moment);

    /// <summary>For <see cref="ContentsSince"/>.</summary>
    public int Moment
    {
        get
        {
            lock (_gate) return _contents.LastIndexOf(_current.Last);
        }
    }

    /// <summary>No writer has found the contents of <see cref="Expect"/> yet.</summary>
    public bool AwaitsReplacement => _expected.Count > 0;

    /// <summary>The contents that the volume has had since a <see cref="Moment"/>. A copy that was made meanwhile has one of them.</summary>
    public IReadOnlySet<long> ContentsSince(int moment)
    {
        lock (_gate) return _contents.Skip(moment).ToHashSet();
    }

    /// <summary>Lets one writer find one of these contents instead of what the last writer left.</summary>
    public void Expect(IEnumerable<long> contents)
    {
        lock (_gate) _expected = contents.ToHashSet();
    }

    /// <summary>The content that a file of rows stands for.</summary>
    /// <exception cref="InvalidOperationException">No writer has written these rows.</exception>
    public long ContentOf(string rows)
    {
        var lines = rows.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lock (_gate) return Follow(lines) ?? throw new InvalidOperationException(Damaged(rows));
    }

    /// <exception cref="InvalidOperationException">A writer has found the wrong rows, or two have written at once.</exception>
    public void ThrowIfViolated()
    {
        lock (_gate)
        {
            if (_problems.Count > 0) throw new InvalidOperationException(string.Join('\n', _problems.Distinct()));
        }
    }

    public void Dispose() => _listener.Dispose();

    private static string Damaged(string rows) => $"Rows are missing or out of order: {rows}";

    private long? Follow(IEnumerable<string> rows)
    {
        var last = 0L;
        foreach (var text in rows)
        {
            if (!long.TryParse(text, CultureInfo.InvariantCulture, out var row) || _predecessors.GetValueOrDefault(row, -1) != last) return null;
            last = row;
        }

        return last;
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true) _ = ServeAsync(await _listener.AcceptTcpClientAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The test is over.
        }
    }

    private async Task ServeAsync(TcpClient connection)
    {
        using var reader = new StreamReader(connection.GetStream());
        try
        {
            if (await reader.ReadLineAsync() is not { } greeting) return;
            var writer = Admit(greeting.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            while (true)
            {
                var (row, successor) = Send(writer);
                await connection.GetStream().WriteAsync(System.Text.Encoding.ASCII.GetBytes(FormattableString.Invariant($"{row}\n")));
                if (await reader.ReadLineAsync() is null) return;
                Confirm(writer, row, successor);
                await Task.Delay(RowInterval);
            }
        }
        catch (IOException)
        {
            // The writer has ended.
        }
    }

    private Writer Admit(string[] greeting)
    {
        lock (_gate)
        {
            var (name, found) = (greeting[0], Follow(greeting.Skip(1)));
            if (found is not { } last)
                _problems.Add($"{name}: {Damaged(string.Join(' ', greeting.Skip(1)))}");
            else if (_expected.Contains(last))
                _expected = new HashSet<long>();
            else if (last != _current.Last && last != _current.Sent)
                _problems.Add($"Wrong rows: {name} found {greeting.Length - 1} up to row {last}, but {_current.Name} had confirmed row {_current.Last}");

            _current = new Writer(name) { Last = found ?? 0, Sent = found ?? 0 };
            _contents.Add(_current.Last);
            return _current;
        }
    }

    /// <returns>The row, and the writer that had started on the volume after this one; null: none had.</returns>
    private (long Row, Writer? Successor) Send(Writer writer)
    {
        lock (_gate)
        {
            writer.Sent = _predecessors.Count + 1;
            _predecessors[writer.Sent] = writer.Last;
            if (writer == _current) _contents.Add(writer.Sent);
            return (writer.Sent, writer == _current ? null : _current);
        }
    }

    private void Confirm(Writer writer, long row, Writer? successor)
    {
        lock (_gate)
        {
            writer.Last = row;
            if (successor is not null) _problems.Add($"Two writers: {writer.Name} still wrote after {successor.Name} had started");
            else if (writer == _current) Interlocked.Increment(ref _acknowledged);
        }
    }

    private sealed class Writer(string name)
    {
        public string Name => name;

        /// <summary>The last row that it has found or confirmed.</summary>
        public long Last { get; set; }

        /// <summary>The last row that it may have written.</summary>
        public long Sent { get; set; }
    }
}
