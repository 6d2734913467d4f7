using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Takes the row images of one transaction for the log (ADR 70).</summary>
/// <param name="earlier">The schema before the transaction.</param>
internal sealed class RowImageCapture(CommitGroup group, Stamp stamp, DatabaseSchema earlier)
{
    /// <summary>An expired row counts until it is evicted, so that images do not depend on the node's clock.</summary>
    private readonly VisibleRecords _visible = new(now: 0);
    private double? _committedAt;

    /// <summary>Null if the transaction needs no images.</summary>
    public static RowImageCapture? For(CommitGroup group, Stamp stamp, DatabaseSchema? earlier)
    {
        var schema = group.State.Schema;
        earlier ??= schema;

        // A slot that lags must also undo the schema changes that followed the drop of the last publication.
        var isNeeded = !schema.Publications.IsEmpty || (!ReferenceEquals(earlier, schema) && group.Positions.DecodingFloor is not null);
        return isNeeded ? new RowImageCapture(group, stamp, earlier) : null;
    }

    public static bool AreEqual(EncodedRecord? one, EncodedRecord? other) => one is { } left && other is { } right
        ? left.Values.Span.SequenceEqual(right.Values.Span) && left.Shape.Names.SequenceEqual(right.Shape.Names)
        : one is null && other is null;

    /// <summary>Null if the table is not published, or if a full copy has already brought a later version of the row.</summary>
    public RowImages? Of(PendingRow row, Row? before)
    {
        if (row.Table.IsSchema) return OfDeclaration(SchemaRow.KeyOf(row.Key));
        if (row.Table.Definition.Declaration is not { } table || !group.State.Schema.Publishes(table)) return null;
        var (old, now) = (Visible(row, before), Visible(row, row.Current));
        if (!table.Placement.IsByCluster) return AreEqual(old, now) ? RowImages.None : new RowImages(old, now);
        return before?.Latest.Version >= stamp.Version ? null : new RowImages(old, now, _committedAt ??= CommitOfIntent(row));
    }

    private RowImages OfDeclaration(string key) =>
        earlier.Declared.GetValueOrDefault(key) is { } declaration and not TableDeclaration { StagedAs: not null }
            ? new RowImages(new SchemaRow(key, declaration).ToWrite().Value, null)
            : RowImages.None;

    private EncodedRecord? Visible(PendingRow row, Row? version) =>
        version is not null && _visible.TrySee(row.Table.Definition, row.Key, version, out var seen) ? seen.Record : null;

    /// <summary>Only a batch of the resolution can change a row that has a committed intent, so one row tells for the whole batch.</summary>
    private double CommitOfIntent(PendingRow row)
    {
        foreach (var intents in IntentDraft.TablesOn(group.State, row.Table.Name))
        {
            if (WriteIntents.StateOf(intents.Definition).IsCommitted && group.Find(intents, row.Key).Current is not null)
                return group.State.Schema.Versions[intents.Definition.Declaration!.RowKey];
        }

        return 0;
    }
}
