using Harper.Core.Commit;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Constraints;

/// <summary>
/// The entries with which a node tracks the constraint violations of a table (ADR 72). Once the table's scan is complete, every
/// violation has a flagged row or an item in the queue.
/// </summary>
internal static class ViolationStore
{
    /// <summary>No table has this ID.</summary>
    public const int Owner = int.MaxValue - 110;

    public static byte[] PrefixOf(int table) => [.. StoreKeys.Table(Owner), .. StoreKeys.Table(table)];

    /// <summary>The keys continue with the log position of a commit. The values are lists of <see cref="QueuedCheck"/>.</summary>
    public static byte[] QueueOf(int table) => [.. PrefixOf(table), 1];

    /// <summary>The keys continue with that of a row which was in violation when it was last checked.</summary>
    public static byte[] FlagsOf(int table) => [.. PrefixOf(table), 2];

    /// <summary>The value identifies the constraints for which the table was scanned, and says how far.</summary>
    public static byte[] ScanOf(int table) => [.. PrefixOf(table), 3];

    public static CommitResult Apply(CommitGroup group, Update update)
    {
        // A drop or a snapshot may have replaced the table since it was read.
        var table = group.State.ById.GetValueOrDefault(update.Table.Id);
        if (table is not { IsDropped: false } || table.Definition.Incarnation != update.Table.Incarnation) return new CommitResult.Maintained(0);

        foreach (var (key, value) in update.Entries)
        {
            if (value is null) group.Batch.Delete(Family.Index, key);
            else group.Batch.Put(Family.Index, key, value);
        }

        return new CommitResult.Maintained(update.Entries.Count);
    }

    /// <param name="Entries">A null value deletes its key.</param>
    internal sealed record Update(TableDefinition Table, List<(byte[] Key, byte[]? Value)> Entries) : CommitRequest;
}

/// <summary>A changed row, or the referenced values that a parent no longer has.</summary>
/// <param name="ForeignKey">Null for a changed row, whose key is the only value.</param>
internal readonly record struct QueuedCheck(string? ForeignKey, ReadOnlyMemory<byte>[] Values)
{
    public static List<QueuedCheck> ReadAll(ReadOnlySpan<byte> entry)
    {
        List<QueuedCheck> checks = [];
        for (var parser = new ByteParser(entry); parser.Left > 0;)
        {
            var foreignKey = parser.Text();
            var values = new ReadOnlyMemory<byte>[parser.Count()];
            for (var index = 0; index < values.Length; index++) values[index] = parser.Bytes(parser.Count()).ToArray();
            checks.Add(new QueuedCheck(foreignKey, values));
        }

        return checks;
    }

    public void WriteTo(ByteBuilder entry)
    {
        entry.Text(ForeignKey).Number(Values.Length);
        foreach (var value in Values) entry.Number(value.Length).Bytes(value.Span);
    }
}
