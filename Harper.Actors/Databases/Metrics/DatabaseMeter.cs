using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Actors.Commit;
using Harper.Actors.Node;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Metrics;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Metrics;

/// <summary>Counts what is read from and written to one open database.</summary>
public sealed class DatabaseMeter
{
    private readonly ConcurrentDictionary<string, TableCounts> _tables = new(concurrencyLevel: 1, capacity: 1);
    private readonly DatabaseName _name;
    private readonly NodeServices _node;
    private readonly CommitQueue _queue;
    private long _transactions;

    internal DatabaseMeter(DatabaseName name, NodeServices node, CommitQueue queue) => (_name, _node, _queue) = (name, node, queue);

    internal WriteTraces? Traces => _node.Meters.Traces;

    /// <summary>Null while nobody listens.</summary>
    internal TableCounts? Of(TableName table) => _node.Meters.IsOn ? CountsOf(table) : null;

    /// <summary>Called by the writer when a batch is durable, before it wakes the readers of the log.</summary>
    internal void Committed(List<PendingCommit> group, CommitOutcome outcome, long started)
    {
        if (!_node.Meters.IsOn) return;
        var took = Stopwatch.GetElapsedTime(started);
        Traces?.Committed(_name, group, outcome.Results, took);
        Count(outcome.Logged, took);
    }

    private void Count(ImmutableArray<LoggedTransaction> logged, TimeSpan took)
    {
        // Batches of positions and of upkeep often touch no disk, and would hide how long writes take.
        if (logged.IsDefaultOrEmpty) return;
        _node.Meters.Commits.Add(took.TotalMilliseconds);
        _transactions += logged.Length;
        var now = _node.Clock.NowMs;
        TableName table = default;
        TableCounts? counts = null;
        foreach (var transaction in logged)
        {
            var (version, origin) = transaction.Stamp;
            if (origin != _node.Self) _node.Meters.ReplicationDelays.Add(Math.Max(0, now - version), new Labels(origin.Value));
            foreach (ref readonly var entry in transaction.Changes.AsSpan())
            {
                if (counts is null || entry.Change.Table.Value != table.Value) counts = CountsOf(table = entry.Change.Table);
                counts.Written(entry.Change.Value);
            }
        }
    }

    /// <summary>Forgets the tables that were dropped.</summary>
    internal void Keep(DatabaseCatalog catalog)
    {
        foreach (var (table, _) in _tables)
            if (catalog.Find(new TableName(table)) is null) _tables.TryRemove(table, out _);
    }

    internal void AddTo(MetricReading reading)
    {
        reading.Add(MetricCatalogue.Transactions, _transactions, _name.Value);
        reading.Add(MetricCatalogue.CommitQueue, _queue.WaitingLocalBytes + _queue.WaitingRemoteBytes, _name.Value);
        reading.Add(MetricCatalogue.CommitRefusals, _queue.Refused, _name.Value);
    }

    private TableCounts CountsOf(TableName table) => _tables.GetOrAdd(table.Value, static _ => new TableCounts());
}
