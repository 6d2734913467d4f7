using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Operations.Writes;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Residency;

/// <summary>
/// Fetches what the writer needs to judge writes to partial rows: the record for a condition on its tag, a blob that is written back, and the value of a
/// counter whose type has a range. All other writes merge by their stamps, and need no holder (R-SHD-11).
/// </summary>
internal static class SpreadWrites
{
    /// <returns>Null: nothing is needed.</returns>
    /// <exception cref="Core.Operations.OperationError">502: no holder answers.</exception>
    public static async Task<CommitRequest.FillValues?> BorrowAsync(SpreadTables tables, IDatabaseHandle database, WriteList writes, CancellationToken cancellation)
    {
        var catalog = database.Engine.Catalog;
        if (catalog.Tables.Values.All(table => table.Residency is null || table.IsRouted)) return null;
        var needy = Enumerable.Range(0, writes.Count).Where(index => NeedsValues(writes[index], catalog)).ToList();
        if (needy.Count == 0) return null;

        var partialSums = database.Engine.Statistics.PartialSums;
        var lent = ImmutableArray.CreateBuilder<LentRow>();
        using var view = new SpreadView(HolderAnswers.OpenView(database, out var through), database, tables);
        foreach (var chunk in needy.GroupBy(index => writes[index].Table).SelectMany(ofTable => ofTable.Chunk(HolderQuestion.MaxKeys)))
        {
            if (view.Catalog.Find(writes[chunk[0]].Table) is not { Residency: not null } table) continue;
            var loans = chunk.Select(index => view.Local.TryRead(table, writes.NameOf(index), out var record) ? new RowLoan(record.Key, view.ReadRow(table, record.Key)!) : null)
                .OfType<RowLoan>().DistinctBy(loan => loan.Key).ToList();
            if (await view.BorrowAsync(table, loans, null, cancellation).ConfigureAwait(false) is { } failure) throw failure;

            // The values that are here go along, because this node may give them up before the write is committed.
            foreach (var loan in loans) lent.AddRange(loan.Lent.Add(new LentRow(table.Name, loan.Key, loan.Own, through)));
        }

        return new CommitRequest.FillValues(lent.DrainToImmutable(), partialSums);
    }

    /// <summary>A routed table borrows whole rows for all its writes, on its own way.</summary>
    private static bool NeedsValues(LocalWrite write, DatabaseCatalog catalog) =>
        write.Mode != WriteMode.Publish && catalog.Find(write.Table) is { Residency: not null, IsRouted: false } table
        && WriteNeeds.HasNeedOfValues(write, table);
}
