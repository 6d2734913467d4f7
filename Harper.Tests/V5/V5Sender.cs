using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Wire.Control;

namespace Harper.Tests.V5;

/// <summary>What v5 does on a socket that was dialled to it: it answers names, requests and operations, copies its rows and streams its logs.</summary>
internal sealed class V5Sender(V5Node node) : ScriptedSender(node)
{
    private readonly HashSet<NodeName> _excluded = [];
    private readonly Dictionary<NodeName, int> _at = [];
    private readonly HashSet<NodeName> _sentOrigins = [];
    private readonly Dictionary<NodeName, Queue<V5Change>> _heads = [];

    /// <summary>v5 looks the tables up once for each socket, so a copy is empty on one that is older than the database.</summary>
    private readonly bool _seesTables = node.Made.IsCompleted;
    private bool _isSafe;

    /// <summary>4.7 sends no exclusions: then only the log of the last origin that is named is read.</summary>
    private NodeName? _only;

    /// <summary>v5 opens its logs once for each socket. Later requests go on from where the reading stands, whatever start they name.</summary>
    private (NodeName Named, double Start)? _opened;

    /// <summary>Makes the stream stand still with a change that is read and not sent, and is completed then.</summary>
    public TaskCompletionSource? Congestion { get; set; }

    public DatabaseName Database { get; private set; }

    public ControlFrame.SubscriptionRequest? Request { get; private set; }

    /// <summary>What was confirmed on it last.</summary>
    public double Confirmed { get; private set; }

    private ImmutableArray<AnnouncedTable> Announced => Database == node.Database ? node.Announced : [];

    public override void On(ControlFrame frame)
    {
        node.Heard.Enqueue(frame);
        switch (frame)
        {
            case ControlFrame.PeerName name:
                (Database, _isSafe) = (name.Database, name.V5 is { SafeCopyAudit: true });
                Send(new ControlFrame.PeerName(node.Name, name.Database, Announced, node.Capabilities));
                break;
            case ControlFrame.SubscriptionRequest request:
                Request = request;
                _excluded.Clear();
                _excluded.UnionWith(request.ExcludedNodes.IsDefault ? [] : request.ExcludedNodes);
                Serve(request.Entries.IsEmpty ? null : Steps(request));
                break;
            // v5 does not open the log of an origin that is included this way.
            case ControlFrame.SubscriptionUpdate update: _excluded.UnionWith(update.ExcludeNodes); break;
            case ControlFrame.GetRecord asked: Send(Record(asked)); break;
            case ControlFrame.CommittedUpdate committed: Confirmed = committed.Position; break;
            case ControlFrame.OperationRequest operation: Send(node.Answer(operation)); break;
        }
    }

    /// <summary>Unlike 4.7, v5 does not remember the table of an id.</summary>
    private ControlFrame.GetRecordResponse Record(ControlFrame.GetRecord asked)
    {
        var answer = new ControlFrame.GetRecordResponse(asked.RequestId);
        var table = node.Tables.FirstOrDefault(each => each.Name == asked.Table);
        if (Database != node.Database || table is null) return answer with { Error = "no such table" };
        if (node.RowOf(table.Name, asked.Key) is not { Value: { } record } row) return answer;
        byte[] value;
        lock (table) value = table.Write(record);
        Send(table.Announce() with { TableId = asked.TableId, Attributes = default });
        return answer with { Record = new FetchedRecord(value, row.Version) };
    }

    private IEnumerable<bool> Steps(ControlFrame.SubscriptionRequest request)
    {
        while (!node.Made.IsCompleted) yield return false;
        Send(new ControlFrame.DbSchema(Announced, Database, request.SetupRequestId));
        var (start, named, isHere) = (request.Entries.Min(entry => entry.StartTime), request.Entries[^1].Name, Database == node.Database);
        _only = request.ExcludedNodes.IsDefault ? named : null;
        if (isHere && start > 0 && start < Math.Max(node.Oldest(_excluded) ?? 0, node.Clock() - V5Node.RetentionMs))
        {
            Interlocked.Increment(ref node.Forced);
            start = 0;
        }

        if (isHere && start == 0 && node.CopiesOnlyToSafePeers && !_isSafe) yield break;
        if (start == 0)
        {
            start = node.Tick();
            foreach (var step in Copy(start)) yield return step;
        }

        if (!isHere) yield break;
        _opened ??= (named, start);
        foreach (var step in Stream()) yield return step;
    }

    private IEnumerable<bool> Copy(double start)
    {
        if (Database == node.Database) Interlocked.Increment(ref node.Copies);
        Send(new ControlFrame.CopyStart(start, 1));
        var message = new V5Message();
        foreach (var table in Database == node.Database && _seesTables ? node.Tables : [])
        {
            foreach (var (key, _) in node.Rows(table.Name))
            {
                var row = node.RowOf(table.Name, key)!;
                SendRow(new V5Change(row.Version, row.Origin, table, key, ScriptedNode.PutAction, row.Value) { ExpiresAt = row.ExpiresAt });
                yield return true;
            }
        }

        foreach (var (row, pieces) in node.RowsWithBlobs)
        {
            SendRow(row);
            foreach (var piece in pieces) Send(piece);
        }

        message.Begin(start);
        Out.Enqueue(message.End(start));
        Send(new ControlFrame.CopyComplete());

        void SendRow(V5Change row)
        {
            message.Begin(row.Version);
            AddMapped(message, row);
            Out.Enqueue(message.End(null));
        }
    }

    /// <summary>All logs that are not excluded, merged by time: the named one after the start, the others from their beginning.</summary>
    private IEnumerable<bool> Stream()
    {
        var message = new V5Message();
        while (true)
        {
            var time = 0.0;
            while (Next() is { } change)
            {
                if (change.Version != time && !message.IsEmpty) Out.Enqueue(message.End(null));
                if (message.IsEmpty) message.Begin(change.Version);
                time = change.Version;
                AddMapped(message, change);
                foreach (var piece in change.Pieces?.Invoke() ?? []) Send(piece);
                if (Congestion?.TrySetResult() is true) yield break;
                yield return true;
            }

            if (!message.IsEmpty) Out.Enqueue(message.End(time));
            yield return false;
        }
    }

    private V5Change? Next()
    {
        var (named, start) = _opened!.Value;
        V5Change? earliest = null;
        foreach (var origin in node.Logs)
        {
            if (_excluded.Contains(origin) || (_only is { } only && origin != only)) continue;
            var head = _heads.TryGetValue(origin, out var known) ? known : _heads[origin] = [];
            while (head.Count == 0 && node.Read(origin, _at.GetValueOrDefault(origin), 1000) is { Count: > 0 } read)
            {
                _at[origin] = _at.GetValueOrDefault(origin) + read.Count;
                foreach (var change in read.Where(change => origin != named || change.Version > start)) head.Enqueue(change);
            }

            if (head.TryPeek(out var first) && (earliest is null || first.Version < earliest.Version)) earliest = first;
        }

        return earliest is null ? null : _heads[earliest.Origin].Dequeue();
    }

    private void AddMapped(V5Message message, V5Change change)
    {
        node.OriginId(change.Origin);
        if (_sentOrigins.Add(change.Origin)) Send(node.OriginMap());
        Add(message, change);
    }
}
