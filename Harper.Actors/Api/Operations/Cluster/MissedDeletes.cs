using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Cluster;

/// <summary>
/// The deletes in one table that a removed node has not seen. The cluster keeps no tombstones for it, so they are read from the log. One caller at a time.
/// </summary>
/// <param name="routed">Null: the log of this node has all changes of the table.</param>
/// <param name="seen">The vector of the removed node.</param>
internal sealed class MissedDeletes(IDatabaseHandle database, TableName table, RoutedTable? routed, ImmutableDictionary<NodeName, double> seen)
{
    private const int MostKeys = 250_000, StretchBytes = 1 << 20;

    private readonly Dictionary<RecordKey, Stamp> _deletes = [];
    private readonly HashSet<RecordKey> _inserted = [];
    private EventId _read = new(seen);

    /// <summary>Up to this version there may be deletes that are not known here.</summary>
    private double _blindTo;

    /// <summary>Reads what was logged since the last call.</summary>
    public async Task ReadAsync(NodeName removed, CancellationToken cancellation)
    {
        // The inserts of earlier batches have rows by now.
        if (_inserted.Count > MostKeys) _inserted.Clear();
        var (from, until) = (_read.After(new Stamp(double.MaxValue, removed)), database.Engine.Positions.Through);
        var blindTo = routed is null ? await ReadLogAsync(from, cancellation).ConfigureAwait(false)
            : await StrandedRows.ReadLogsAsync(routed, from.Seen, until, Note, cancellation).ConfigureAwait(false);
        (_read, _blindTo) = (new EventId(until), Math.Max(_blindTo, blindTo));
    }

    /// <summary>The delete that has come after a change; null: none has.</summary>
    /// <param name="isInsert">The removed node has made the record, so it is none that the cluster had.</param>
    /// <param name="revives">The operator's word on records of which that cannot be told; null: there is none.</param>
    /// <exception cref="OperationError">409: that word is needed.</exception>
    public async ValueTask<Stamp?> AfterAsync(RecordKey key, Stamp change, bool isInsert, bool? revives, CancellationToken cancellation)
    {
        if (_deletes.TryGetValue(key, out var delete) && delete > change) return delete;
        if (change.Version > _blindTo || revives == true) return null;
        if (isInsert) _inserted.Add(new RecordKey(key.Span.ToArray()));
        if (_inserted.Contains(key) || await HasRowAsync(key, cancellation).ConfigureAwait(false)) return null;
        return revives == false ? change with { Version = Math.BitIncrement(_blindTo) } : throw new OperationError(409,
            $"The cluster lacks records of '{database.Name}.{table}', and its log no longer says whether it has deleted them. "
            + "Add 'revive': true to take them, or 'revive': false to leave them out for good, also those that only the removed node has ever had");
    }

    private async Task<double> ReadLogAsync(EventId from, CancellationToken cancellation)
    {
        var positions = database.Engine.Positions;
        for (var after = from.StartIn(positions); after < positions.Head; cancellation.ThrowIfCancellationRequested())
        {
            if (database.Engine.ReadLog(after, StretchBytes) is not { Transactions.IsEmpty: false } stretch) break;
            foreach (var entry in stretch.Transactions) Note(entry);
            after = stretch.ReadThrough;
            await Task.Yield();
        }

        return database.Engine.Positions.Floor.Where(floor => floor.Value > from.Seen.GetValueOrDefault(floor.Key)).Max(floor => (double?)floor.Value) ?? 0;
    }

    private void Note(LoggedTransaction entry)
    {
        foreach (var (change, _, _) in entry.Changes.Where(logged => logged is { IsApplied: true, Change.Kind: ChangeKind.Delete }))
        {
            if (change.Table != table || (_deletes.TryGetValue(change.Key, out var known) && known >= entry.Stamp)) continue;
            if (_deletes.Count < MostKeys) _deletes[new RecordKey(change.Key.Span.ToArray())] = entry.Stamp;
            else _blindTo = Math.Max(_blindTo, entry.Stamp.Version);
        }
    }

    /// <summary>A row decides by its own stamps, also one that is a tombstone.</summary>
    private async ValueTask<bool> HasRowAsync(RecordKey key, CancellationToken cancellation)
    {
        if (routed is not null)
        {
            var found = await RoutedLookup.FindAsync(routed.Table, [key], default, cancellation).ConfigureAwait(false);
            return found.Failure is { } failure ? throw failure : found[0] is not null;
        }

        using var view = database.OpenView();
        return view.Catalog.Find(table) is { } definition && view.ReadRow(definition, key) is not null;
    }
}
