using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>A row as the scripted node has it: whole, as new as its last change.</summary>
internal sealed record V5Row(double Version, NodeName Origin, JsonObject? Value);

/// <summary>
/// A node of v5 that is played, with what 5.2.4 was read to do: one log per origin, merged by time; whoever is neither named nor excluded comes from the beginning of its log; a request from before what the
/// log keeps is answered with a copy, asked for or not; positions are versions.
/// </summary>
internal sealed class V5Node(string name)
{
    public const double RetentionMs = 3 * 86_400_000.0;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, V5Table> _tables = [];
    private readonly Dictionary<NodeName, List<V5Change>> _logs = [];
    private readonly Dictionary<(TableName, RecordKey), V5Row> _rows = [];
    private readonly HashSet<(double, NodeName, TableName, RecordKey)> _streamed = [];
    private readonly List<NodeName> _origins = [new(name)];
    private TaskCompletionSource _written = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private double _last;

    public NodeName Name { get; } = new(name);

    /// <summary>The one database in which it has tables.</summary>
    public DatabaseName Database { get; init; } = DatabaseName.Data;

    /// <summary>Completes when the database exists. Until then no request is answered.</summary>
    public Task Made { get; init; } = Task.CompletedTask;

    /// <summary>As 5.3: it sends no copy to a peer that does not promise <c>safeCopyAudit</c>.</summary>
    public bool CopiesOnlyToSafePeers { get; init; }

    /// <summary>As the releases before 5.2.1: it announces no capabilities and no setup ids, so its NODE_NAME is that of 4.7.</summary>
    public bool IsEarly { get; init; }

    /// <summary>As 5.3: one more element at the end of its requests and of the start of its copies.</summary>
    public byte[]? Added { get; init; }

    public byte[] Encode(ControlFrame frame)
    {
        var bytes = ControlFrameCodec.Encode(frame);
        return Added is not null && frame is (ControlFrame.CopyStart or ControlFrame.SubscriptionRequest) ? [(byte)(bytes[0] + 1), .. bytes[1..], .. Added] : bytes;
    }

    public V5Capabilities? Capabilities => IsEarly ? null : new V5Capabilities(true, 150_000);

    public static double Now => (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds;

    /// <summary>Everything that was asked of it, on all sockets.</summary>
    public ConcurrentQueue<ControlFrame> Heard { get; } = new();

    /// <summary>Copies that were begun.</summary>
    public int Copies;

    /// <summary>Copies among them that nobody had asked for.</summary>
    public int Forced;

    /// <summary>Rows that a copy brings after the others, with the pieces of blobs that follow each.</summary>
    public List<(V5Change Row, ControlFrame.BlobChunk[] Pieces)> RowsWithBlobs { get; } = [];

    /// <summary>What it does with an operation; null: it knows none.</summary>
    public Func<string, JsonElement, object?>? Operation { get; set; }

    public IEnumerable<T> All<T>() where T : ControlFrame => Heard.OfType<T>();

    public V5Table Table(string table)
    {
        lock (_lock) return _tables.TryGetValue(table, out var known) ? known : _tables[table] = new V5Table(_tables.Count + 1, table) { PrimaryKey = Database.IsSystem ? "name" : "id" };
    }

    public IReadOnlyList<V5Table> Tables
    {
        get
        {
            lock (_lock) return [.. _tables.Values];
        }
    }

    /// <summary>A new time of its clock, above all before.</summary>
    public double Tick()
    {
        lock (_lock) return _last = Math.Max(Now, Math.BitIncrement(_last));
    }

    /// <summary>A change of its own, or one that it has from elsewhere.</summary>
    public double Write(string table, object key, uint action, JsonObject? value, double? version = null, string? origin = null)
    {
        var change = new V5Change(version ?? Tick(), origin is null ? Name : new NodeName(origin), Table(table), KeyOf(key), action, value);
        Log(change);
        Merge(change);
        return change.Version;
    }

    public double Put(string table, object key, JsonObject value, double? version = null, string? origin = null) => Write(table, key, 0x11, value, version, origin);

    public double Patch(string table, object key, JsonObject value, double? version = null) => Write(table, key, 0x25, value, version);

    public void Delete(string table, object key) => Write(table, key, 0x02, null);

    /// <summary>A change that goes into the log as it is, whatever becomes of rows.</summary>
    public void Log(V5Change change)
    {
        lock (_lock)
        {
            if (!_logs.TryGetValue(change.Origin, out var log)) log = _logs[change.Origin] = [];
            log.Add(change);
        }

        Interlocked.Exchange(ref _written, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    /// <summary>A change of a stream. v5 knows a duplicate by its log, in which the rows of a copy are not.</summary>
    public void Take(V5Change change)
    {
        lock (_lock)
            if (!_streamed.Add((change.Version, change.Origin, change.Table.Name, change.Key))) return;
        Merge(change);
        Log(change);
    }

    public static RecordKey KeyOf(object key) => key is string text ? KeyCodec.FromText(text) : KeyCodec.FromNumber(Convert.ToDouble(key));

    /// <summary>In a stream: what a patch does not set stays; in a copy: what is not newer is dropped whole.</summary>
    public void Merge(V5Change change, bool isCopy = false)
    {
        lock (_lock)
        {
            var key = (change.Table.Name, change.Key);
            var known = _rows.GetValueOrDefault(key);
            var order = known is null ? 1 : (change.Version, change.Origin).CompareTo((known.Version, known.Origin));
            if (order <= 0 && (isCopy || (change.Action & 0x0F) != 5)) return;
            if ((change.Action & 0x0F) != 5)
            {
                _rows[key] = new V5Row(change.Version, change.Origin, change.Value);
                return;
            }

            var merged = known?.Value is { } before ? (JsonObject)before.DeepClone() : [];
            foreach (var (name, value) in change.Value!)
            {
                if (value is JsonObject add && add.ContainsKey("__op__")) merged[name] = (merged[name] is { } sum ? V5Table.NumberOf(sum) : 0) + V5Table.NumberOf(add["value"]!);
                else if (order > 0 || !merged.ContainsKey(name)) merged[name] = value?.DeepClone();
            }

            _rows[key] = order > 0 ? new V5Row(change.Version, change.Origin, merged) : known! with { Value = merged };
        }
    }

    /// <summary>Its row as JSON; null: there is none.</summary>
    public JsonObject? Row(string table, object key)
    {
        lock (_lock) return _rows.GetValueOrDefault((new TableName(table), KeyOf(key)))?.Value;
    }

    public IReadOnlyList<(RecordKey Key, V5Row Row)> Rows(TableName table)
    {
        lock (_lock) return [.. _rows.Where(row => row.Key.Item1 == table).Select(row => (row.Key.Item2, row.Value)).OrderBy(row => row.Item1)];
    }

    public int OriginId(NodeName origin)
    {
        lock (_lock)
        {
            if (!_origins.Contains(origin)) _origins.Add(origin);
            return _origins.IndexOf(origin);
        }
    }

    public IReadOnlyList<NodeName> Origins
    {
        get
        {
            lock (_lock) return [.. _origins];
        }
    }

    /// <summary>The oldest change of the logs that are not excluded.</summary>
    public double? Oldest(IReadOnlySet<NodeName> excluded)
    {
        lock (_lock) return _logs.Where(log => !excluded.Contains(log.Key) && log.Value.Count > 0).Select(log => (double?)log.Value[0].Version).Min();
    }

    /// <summary>The next changes of one log from an index on.</summary>
    public IReadOnlyList<V5Change> Read(NodeName origin, int from, int most)
    {
        lock (_lock) return _logs.TryGetValue(origin, out var log) && from < log.Count ? log.GetRange(from, Math.Min(most, log.Count - from)) : [];
    }

    public IReadOnlyList<NodeName> Logs
    {
        get
        {
            lock (_lock) return [.. _logs.Keys];
        }
    }

    /// <summary>Completes with the next change that is logged.</summary>
    public Task Written => Volatile.Read(ref _written).Task;

    /// <summary>What it knows of others is forgotten: changes of that origin are in rows alone.</summary>
    public void Purge(double before)
    {
        lock (_lock)
            foreach (var log in _logs.Values) log.RemoveAll(change => change.Version < before);
    }

    /// <summary>Serves what others dial on a network in memory.</summary>
    public V5Node Listen(Support.InMemoryTransport network)
    {
        network.Listen($"{Name.Value}:9933", new PeerSocketSettings(), (socket, _) => ServeAsync(socket));
        return this;
    }

    public ConcurrentDictionary<V5Sending, bool> Sockets { get; } = new();

    public async Task ServeAsync(IPeerSocket socket)
    {
        var sending = new V5Sending(this, socket);
        Sockets[sending] = true;
        await sending.RunAsync();
        Sockets.TryRemove(sending, out _);
    }
}
