using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Databases;

/// <summary>
/// Copies the tables that stay on this node, with their rows, from a database that was set aside into the new one in its place. All other tables come from the
/// cluster.
/// </summary>
internal static class KeptTables
{
    private const int RowsPerCommit = 1000;

    /// <returns>Names of the tables that were taken over.</returns>
    public static ImmutableArray<string> Take(IDatabaseEngine from, IDatabaseEngine to, bool replicates, Harper.Core.Identity.NodeName self, double now)
    {
        var kept = ImmutableArray.CreateBuilder<string>();
        using var view = from.OpenView(now);

        // The declarations of SQL come first, and make their tables.
        var hidden = new[] { HiddenTables.Schema, HiddenTables.Sequences }.Select(view.Catalog.FindStored).OfType<TableDefinition>();
        var tables = hidden.Concat(view.Catalog.Tables.Values.OrderBy(table => table.Name.Value, StringComparer.Ordinal));
        foreach (var table in tables.Where(table => !(table.Replicate ?? replicates)))
        {
            var spec = TableSpec.Of(table) with { Attributes = table.WithAllIndexes.Attributes };
            if (!table.IsOfSql) to.Commit([new CommitRequest.Schema([new SchemaEdit.EnsureTable(spec, Declared: true)])], now);
            using var rows = view.ScanRows(table);
            var changes = ImmutableArray.CreateBuilder<CopiedChange>();
            while (rows.MoveNext())
            {
                foreach (var piece in BlobValue.Files(rows.Row.Value)?.SelectMany(view.ReadPieces) ?? [])
                    to.Commit([CommitRequest.LooseBlob.Restored(piece)], now);

                // Copy the bytes: the cursor uses its memory again for the next row.
                changes.AddRange(RowChanges.Of(table.Name, new RecordKey(rows.Key.Bytes.ToArray()), rows.Row).Select(Owned));
                if (changes.Count >= RowsPerCommit) to.Commit([new CommitRequest.MergeRows(changes.DrainToImmutable(), self)], now);
            }

            if (changes.Count > 0) to.Commit([new CommitRequest.MergeRows(changes.DrainToImmutable(), self)], now);
            if (!HiddenTables.Has(table.Name)) kept.Add(table.Name.Value);
        }

        return kept.DrainToImmutable();
    }

    private static CopiedChange Owned(CopiedChange copied) =>
        copied with { Change = copied.Change with { Value = copied.Change.Value with { Values = copied.Change.Value.Values.ToArray() } } };
}
