using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>
/// A node of v5 that is played, with what 5.2.4 was read to do: one log per origin, merged by time; whoever is neither named nor excluded comes from the beginning of its log; a request from before what the
/// log keeps is answered with a copy, asked for or not; positions are versions.
/// </summary>
internal sealed class V5Node(string name) : ScriptedNode(name)
{
    public const double RetentionMs = 3 * 86_400_000.0;

    private readonly Dictionary<NodeName, List<V5Change>> _logs = [];
    private readonly HashSet<(double, NodeName, TableName, RecordKey)> _streamed = [];
    private TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the database exists. Until then no request is answered.</summary>
    public Task Made { get; init; } = Task.CompletedTask;

    /// <summary>As 5.3: it sends no copy to a peer that does not promise <c>safeCopyAudit</c>.</summary>
    public bool CopiesOnlyToSafePeers { get; init; }

    /// <summary>As the releases before 5.2.1: it announces no capabilities and no setup ids, so its NODE_NAME is that of 4.7.</summary>
    public bool IsEarly { get; init; }

    /// <summary>As 5.3: one more element at the end of its requests and of the start of its copies.</summary>
    public byte[]? Added { get; init; }

    public override byte[] Encode(ControlFrame frame)
    {
        var bytes = ControlFrameCodec.Encode(frame);
        return Added is not null && frame is (ControlFrame.CopyStart or ControlFrame.SubscriptionRequest) ? [(byte)(bytes[0] + 1), .. bytes[1..], .. Added] : bytes;
    }

    public V5Capabilities? Capabilities => IsEarly ? null : new V5Capabilities(true, 150_000);

    protected override string Version => IsEarly ? "5.1.14" : "5.2.4";

    /// <summary>Everything that was asked of it, on all sockets.</summary>
    public ConcurrentQueue<ControlFrame> Heard { get; } = new();

    /// <summary>Copies that were begun.</summary>
    public int Copies;

    /// <summary>Copies among them that nobody had asked for.</summary>
    public int Forced;

    /// <summary>Rows that a copy brings after the others, with the pieces of blobs that follow each.</summary>
    public List<(V5Change Row, ControlFrame.BlobChunk[] Pieces)> RowsWithBlobs { get; } = [];

    public IEnumerable<T> All<T>() where T : ControlFrame => Heard.OfType<T>();

    /// <summary>A change of its own, or one that it has from elsewhere.</summary>
    public double Write(string table, object key, uint action, JsonObject? value, double? version = null, string? origin = null)
    {
        // A copy that began between the tick and the merge would lack the row, and its stream would start after the change.
        lock (Gate)
        {
            var change = new V5Change(version ?? Tick(), origin is null ? Name : new NodeName(origin), Table(table), KeyOf(key), action, value);
            Log(change);
            Merge(change);
            return change.Version;
        }
    }

    public double Put(string table, object key, JsonObject value, double? version = null, string? origin = null) => Write(table, key, 0x11, value, version, origin);

    public double Patch(string table, object key, JsonObject value, double? version = null) => Write(table, key, 0x25, value, version);

    public void Delete(string table, object key) => Write(table, key, 0x02, null);

    /// <summary>A change that goes into the log as it is, whatever becomes of rows.</summary>
    public void Log(V5Change change)
    {
        lock (Gate)
        {
            if (!_logs.TryGetValue(change.Origin, out var log)) log = _logs[change.Origin] = [];
            log.Add(change);
        }

        Wake();
    }

    public void Wake() => Interlocked.Exchange(ref _woken, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    /// <summary>A change of a stream. v5 knows a duplicate by its log, in which the rows of a copy are not.</summary>
    public override void Take(V5Change change)
    {
        if (change.Action == V5Change.MessageAction)
        {
            Messages.Enqueue(change);
            Log(change);
            return;
        }

        lock (Gate)
            if (!_streamed.Add((change.Version, change.Origin, change.Table.Name, change.Key))) return;
        Merge(change);
        Log(change);
    }

    /// <summary>The oldest change of the logs that are not excluded.</summary>
    public double? Oldest(IReadOnlySet<NodeName> excluded)
    {
        lock (Gate) return _logs.Where(log => !excluded.Contains(log.Key) && log.Value.Count > 0).Select(log => (double?)log.Value[0].Version).Min();
    }

    /// <summary>The next changes of one log from an index on.</summary>
    public IReadOnlyList<V5Change> Read(NodeName origin, int from, int most)
    {
        lock (Gate) return _logs.TryGetValue(origin, out var log) && from < log.Count ? log.GetRange(from, Math.Min(most, log.Count - from)) : [];
    }

    public IReadOnlyList<NodeName> Logs
    {
        get
        {
            lock (Gate) return [.. _logs.Keys];
        }
    }

    /// <summary>Completes when its sockets may have more to send.</summary>
    public Task Woken => Volatile.Read(ref _woken).Task;

    /// <summary>What it knows of others is forgotten: changes of that origin are in rows alone.</summary>
    public void Purge(double before)
    {
        lock (Gate)
            foreach (var log in _logs.Values) log.RemoveAll(change => change.Version < before);
    }

    /// <summary>Serves what others dial on a network in memory.</summary>
    public V5Node Listen(Support.InMemoryTransport network)
    {
        network.Listen($"{Name.Value}:9933", new PeerSocketSettings(), (socket, _) => ServeAsync(socket));
        return this;
    }

    public ConcurrentDictionary<V5Sending, bool> Sockets { get; } = new();

    /// <summary>The sockets that replicate. Five seconds after its start, a node opens another one to ask for the time.</summary>
    public List<V5Sending> Subscribed => [.. Sockets.Keys.Where(socket => socket.Request is not null)];

    public async Task ServeAsync(IPeerSocket socket)
    {
        var sending = new V5Sending(this, socket);
        Sockets[sending] = true;
        await sending.RunAsync();
        Sockets.TryRemove(sending, out _);
    }
}
