using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Agreement;

/// <summary>Turns the committed intents of one transaction on one table into batches of writes, in key order (ADR 46).</summary>
/// <param name="tables">The intent tables, in the order of their creation.</param>
internal sealed class IntentResolution(IReadOnlyList<TableDefinition> tables)
{
    private readonly ShapeCache _shapes = new();
    private RecordKey? _after;

    /// <summary>An earlier leader may have resolved the first keys, which subscribers should not get twice.</summary>
    private bool _mayBeResolved = true;

    public bool IsComplete { get; private set; }

    /// <summary>The request that drops intent tables, unless their transaction has committed since this catalog.</summary>
    public static CommitRequest.Local Drop(DatabaseCatalog catalog, IEnumerable<TableDefinition> ended)
    {
        var rows = ended.Select(table => table.Declaration!.RowKey).Select(key => new SchemaRow(key, null, catalog.Schema.Versions[key]));
        return new CommitRequest.Local([.. rows.Select(row => row.ToWrite())], null);
    }

    /// <summary>The next batch, which may be empty. The earlier ones must have been committed.</summary>
    public CommitRequest.Local Next(IReadView view)
    {
        var declared = tables[0].Declaration!;
        var writes = ImmutableArray.CreateBuilder<LocalWrite>(WriteIntents.BatchRows);
        var bytes = 0L;
        IsComplete = true;
        if (view.Catalog.Find(new TableName(declared.Name)) is { Declaration: not null } table
            && view.Catalog.Schema.Versions.TryGetValue(declared.RowKey, out var committedAt))
        {
            using var stored = new NearbyRows(view, table);
            using var intents = new IntentKeyScan([.. tables.Reverse().Select(one => view.Scan(one, _after))], descending: false) { ShowsDeletions = true };
            for (var count = 1; IsComplete && intents.MoveNext(); count++)
            {
                var intent = intents.Current with { Key = new RecordKey(intents.Current.Key.Span.ToArray()) };
                if (WriteOf(stored, table, intent, committedAt) is { } write) writes.Add(write);
                _after = intent.Key;
                bytes += intent.Key.Length + WriteIntents.SizeOf(intent.Record);
                IsComplete = !WriteIntents.IsBatchFull(count, bytes);
            }
        }

        return new CommitRequest.Local(writes.DrainToImmutable(), declared.Intents!.User) { Resolves = tables[0].Name, Bytes = bytes };
    }

    private LocalWrite? WriteOf(NearbyRows stored, TableDefinition table, in VisibleRecord intent, double committedAt)
    {
        if (WriteIntents.IsDeletion(intent.Record))
            return stored.Read(intent.Key) is { Exists: true } ? new LocalWrite(table.Name, intent.Key, WriteMode.Delete, EncodedRecord.Empty) : null;
        _mayBeResolved = _mayBeResolved && stored.Read(intent.Key)?.Latest.Version > committedAt;
        if (_mayBeResolved) return null;
        var row = MissingValues.WithNulls(table.Declaration!, intent.Record with { Values = intent.Record.Values.ToArray() }, _shapes);
        return new LocalWrite(table.Name, intent.Key, WriteMode.Put, row, ExpiresAt: intent.ExpiresAt);
    }
}
