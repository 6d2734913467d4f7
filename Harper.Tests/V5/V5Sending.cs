using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>A socket that was dialled to the scripted node: answers names, requests and operations, and streams its logs.</summary>
internal sealed class V5Sending(V5Node node, IPeerSocket socket)
{
    private readonly SemaphoreSlim _sending = new(1);
    private readonly HashSet<NodeName> _excluded = [];
    private readonly Dictionary<NodeName, int> _at = [];
    private readonly Dictionary<int, int> _announced = [];
    private readonly HashSet<NodeName> _sentOrigins = [];
    private CancellationTokenSource _stream = new();
    private bool _isSafe;
    private Task _streaming = Task.CompletedTask;

    /// <summary>v5 looks the tables up once for each socket, so a copy is empty on one that is older than the database.</summary>
    private readonly bool _seesTables = node.Made.IsCompleted;

    /// <summary>4.7 sends no exclusions: then only the log of the last origin that is named is read.</summary>
    private NodeName? _only;

    /// <summary>v5 opens its logs once for each socket. Later requests go on from where the reading stands, whatever start they name.</summary>
    private (Dictionary<NodeName, Queue<V5Change>> Heads, NodeName Named, double Start)? _reading;

    /// <summary>Makes the stream stand still with a change that is read and not sent, and is completed then.</summary>
    public TaskCompletionSource? Congestion { get; set; }

    public DatabaseName Database { get; private set; }

    public ControlFrame.SubscriptionRequest? Request { get; private set; }

    /// <summary>What was confirmed on it last.</summary>
    public double Confirmed { get; private set; }

    private ImmutableArray<AnnouncedTable> Announced => Database == node.Database ? [.. node.Tables.Select(table => table.Announced)] : [];

    public ValueTask SendAsync(ControlFrame frame) => SendAsync(node.Encode(frame));

    public async ValueTask SendAsync(byte[] message)
    {
        await _sending.WaitAsync();
        try
        {
            await socket.SendAsync(message, default);
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>As a cable that is pulled: nothing is said.</summary>
    public ValueTask CutAsync() => socket.DisposeAsync();

    public async Task RunAsync()
    {
        socket.Identified();
        try
        {
            while (await socket.ReceiveAsync(default) is { } message)
                if (ControlFrameCodec.IsControl(message.Span)) await OnAsync(ControlFrameCodec.Decode(message.Span, FrameLimits.Default));
        }
        catch (PeerTransportException)
        {
            // Its reader tells it next.
        }
        finally
        {
            await _stream.CancelAsync();
            await socket.DisposeAsync();
        }
    }

    private async Task OnAsync(ControlFrame frame)
    {
        node.Heard.Enqueue(frame);
        switch (frame)
        {
            case ControlFrame.PeerName name:
                (Database, _isSafe) = (name.Database, name.V5 is { SafeCopyAudit: true });
                await SendAsync(new ControlFrame.PeerName(node.Name, name.Database, Announced, node.Capabilities));
                break;
            case ControlFrame.SubscriptionRequest request:
                await _stream.CancelAsync();
                await _streaming;
                _stream = new CancellationTokenSource();
                Request = request;
                if (!request.Entries.IsEmpty) _streaming = ServeAsync(request, _stream.Token);
                break;
            case ControlFrame.SubscriptionUpdate update:
                // v5 does not open the log of an origin that is included this way.
                lock (_excluded) _excluded.UnionWith(update.ExcludeNodes);
                break;
            case ControlFrame.GetRecord asked: await SendAsync(await RecordAsync(asked)); break;
            case ControlFrame.CommittedUpdate committed: Confirmed = committed.Position; break;
            case ControlFrame.OperationRequest operation: await SendAsync(Support.ScriptedSource.VersionAnswer(operation, node.IsEarly ? "5.1.14" : "5.2.4") ?? Answer(operation)); break;
        }
    }

    /// <summary>Unlike 4.7, v5 does not remember the table of an id.</summary>
    private async Task<ControlFrame> RecordAsync(ControlFrame.GetRecord asked)
    {
        var answer = new ControlFrame.GetRecordResponse(asked.RequestId);
        if (Database != node.Database || node.Tables.FirstOrDefault(each => each.Name == asked.Table) is not { } table) return answer with { Error = "no such table" };
        if (node.Rows(table.Name).FirstOrDefault(each => each.Key == asked.Key).Row is not { Value: { } record } row) return answer;
        byte[] value;
        lock (table) value = table.Write(record);
        await SendAsync(table.Announce() with { TableId = asked.TableId, Attributes = default });
        return answer with { Record = new FetchedRecord(value, row.Version) };
    }

    private ControlFrame.OperationResponse Answer(ControlFrame.OperationRequest request)
    {
        using var body = JsonDocument.Parse(request.Json);
        var operation = body.RootElement.GetProperty("operation").GetString()!;
        return node.Operation?.Invoke(operation, body.RootElement) is { } answer
            ? new ControlFrame.OperationResponse(request.RequestId, Encoding.UTF8.GetBytes(JsonSerializer.Serialize(answer)))
            : new ControlFrame.OperationResponse(request.RequestId, "{}"u8.ToArray(), $"HdbError: Operation '{operation}' not found");
    }

    private async Task ServeAsync(ControlFrame.SubscriptionRequest request, CancellationToken cancellation)
    {
        try
        {
            lock (_excluded)
            {
                _excluded.Clear();
                _excluded.UnionWith(request.ExcludedNodes.IsDefault ? [] : request.ExcludedNodes);
            }

            await node.Made.WaitAsync(cancellation);
            await SendAsync(new ControlFrame.DbSchema(Announced, Database, request.SetupRequestId));
            if (Database != node.Database)
            {
                if (request.Entries[0].StartTime == 0) await CopyAsync(cancellation);
                return;
            }

            var start = request.Entries.Min(entry => entry.StartTime);
            var named = request.Entries[^1].Name;
            _only = request.ExcludedNodes.IsDefault ? named : null;
            if (start > 0 && start < Math.Max(node.Oldest(_excluded) ?? 0, V5Node.Now - V5Node.RetentionMs))
            {
                Interlocked.Increment(ref node.Forced);
                start = 0;
            }

            if (start == 0 && node.CopiesOnlyToSafePeers && !_isSafe) return;
            if (start == 0) start = await CopyAsync(cancellation);
            await StreamAsync(named, start, cancellation);
        }
        catch (Exception ended) when (ended is OperationCanceledException or PeerTransportException or ObjectDisposedException)
        {
            // The request was replaced, or the socket is gone.
        }
    }

    private async Task<double> CopyAsync(CancellationToken cancellation)
    {
        if (Database == node.Database) Interlocked.Increment(ref node.Copies);
        var start = node.Tick();
        await SendAsync(new ControlFrame.CopyStart(start, 1));
        var message = new V5Message();
        foreach (var table in Database == node.Database && _seesTables ? node.Tables : [])
        {
            foreach (var (key, row) in node.Rows(table.Name))
            {
                cancellation.ThrowIfCancellationRequested();
                message.Begin(row.Version);
                await AddAsync(message, new V5Change(row.Version, row.Origin, table, key, 0x11, row.Value));
                await SendAsync(message.End(null));
            }
        }

        foreach (var (row, pieces) in node.RowsWithBlobs)
        {
            message.Begin(row.Version);
            await AddAsync(message, row);
            await SendAsync(message.End(null));
            foreach (var piece in pieces) await SendAsync(piece);
        }

        message.Begin(start);
        await SendAsync(message.End(start));
        await SendAsync(new ControlFrame.CopyComplete());
        return start;
    }

    /// <summary>All logs that are not excluded, merged by time: the named one after the start, the others from their beginning.</summary>
    private async Task StreamAsync(NodeName named, double start, CancellationToken cancellation)
    {
        var message = new V5Message();
        var reading = _reading ??= ([], named, start);
        while (true)
        {
            var written = node.Written;
            var position = 0.0;
            var time = 0.0;
            while (Next(reading.Heads, reading.Named, reading.Start) is { } change)
            {
                cancellation.ThrowIfCancellationRequested();
                if (change.Version != time && !message.IsEmpty) await SendAsync(message.End(null));
                if (message.IsEmpty) message.Begin(change.Version);
                time = position = change.Version;
                await AddAsync(message, change);
                foreach (var piece in change.Pieces?.Invoke() ?? []) await SendAsync(piece);
                if (Congestion?.TrySetResult() is true) await Support.Wait.ForeverAsync(cancellation);
            }

            if (!message.IsEmpty) await SendAsync(message.End(position));
            await written.WaitAsync(TimeSpan.FromMilliseconds(200), cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private V5Change? Next(Dictionary<NodeName, Queue<V5Change>> heads, NodeName named, double start)
    {
        V5Change? earliest = null;
        lock (_excluded)
        {
            foreach (var origin in node.Logs)
            {
                if (_excluded.Contains(origin) || (_only is { } only && origin != only)) continue;
                var head = heads.TryGetValue(origin, out var known) ? known : heads[origin] = [];
                while (head.Count == 0)
                {
                    var read = node.Read(origin, _at.GetValueOrDefault(origin), 1000);
                    if (read.Count == 0) break;
                    _at[origin] = _at.GetValueOrDefault(origin) + read.Count;
                    foreach (var change in read)
                        if (origin != named || change.Version > start) head.Enqueue(change);
                }

                if (head.TryPeek(out var first) && (earliest is null || first.Version < earliest.Version)) earliest = first;
            }
        }

        return earliest is null ? null : heads[earliest.Origin].Dequeue();
    }

    private async ValueTask AddAsync(V5Message message, V5Change change)
    {
        var origin = node.OriginId(change.Origin);
        if (_sentOrigins.Add(change.Origin)) await SendAsync(new ControlFrame.NodeNameToIdMap(node.Origins.Select((name, id) => (name, id)).ToImmutableDictionary(pair => pair.name, pair => pair.id), []));
        byte[] value;
        lock (change.Table)
        {
            value = change.Raw ?? (change.Value is null ? [0xC0] : change.Table.Write(change.Value));
        }

        if (_announced.GetValueOrDefault(change.Table.Id, -1) != change.Table.Structures)
        {
            _announced[change.Table.Id] = change.Table.Structures;
            await SendAsync(change.Table.Announce());
        }

        if (change.Holders is { } holders) await SendAsync(new ControlFrame.ResidencyList([.. holders.Select(name => new NodeName(name))], V5Message.ResidencyId));
        message.Add(change, origin, value);
    }
}
