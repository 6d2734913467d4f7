using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Core.Commit;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Transactions;

namespace Harper.Actors.Routing;

/// <summary>
/// Writes <see cref="WithheldRecords"/> again on an operator's word. They are inserted like a client's, so they reach every node that needs them, and replace
/// no record that was written meanwhile.
/// </summary>
internal static class Revival
{
    private const int AtOnce = 100;

    /// <param name="version">Null: all of them.</param>
    /// <returns>How many were written.</returns>
    public static async Task<int> RunAsync(IDatabaseHandle database, TableWrites writes, double? version, string? user, CancellationToken cancellation)
    {
        var withheld = database.Engine.ReadQuarantine(int.MaxValue).Where(WithheldRecords.Is).Select(held => held.Transaction)
            .Where(held => (version ?? held.Stamp.Version) == held.Stamp.Version && database.Engine.Catalog.Find(held.Changes[0].Table) is not null)
            .Select(held => new CopiedChange(held.Changes[0], held.Stamp));
        var revived = 0;
        foreach (var some in withheld.GroupBy(record => record.Change.Table).SelectMany(table => table.Chunk(AtOnce)))
        {
            var list = new WriteList(AtOnce, long.MaxValue) { MaySplit = true };
            foreach (var (put, _) in some)
                list.Add(new LocalWrite(put.Table, put.Key, WriteMode.Insert, Placement.Hide(put.Value), ExpiresAt: put.ExpiresAt));
            revived += (await writes.CommitAsync(database, list, user, default, cancellation).ConfigureAwait(false)).Done.Count(isDone => isDone);
            await database.CommitOrThrowAsync<CommitResult.Maintained>(new WithheldRecords.Revived([.. some])).ConfigureAwait(false);
        }

        return revived;
    }
}
