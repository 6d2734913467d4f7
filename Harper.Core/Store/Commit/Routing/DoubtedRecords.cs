using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;

namespace Harper.Core.Routing;

/// <summary>Why a record may be wrong. The numbers are stored.</summary>
internal enum Doubt : byte
{
    /// <summary>A change has set a counter below a sum, which cannot be split (rule 46).</summary>
    Counters = 1,

    /// <summary>A backup had the record, and no node can tell whether it was deleted since (rule 47).</summary>
    Restored = 2,
}

/// <summary>Stores the keys of a routed table that only an operator can judge, until the table's rule is set again.</summary>
internal static class DoubtedRecords
{
    /// <summary>The first keys. A strict table has one empty key for all, because its keys must leave a node with their rows.</summary>
    public static List<RecordKey> Read(IOrderedStore store, int table, Doubt doubt, int most)
    {
        byte[] prefix = [.. PrefixOf(table), (byte)doubt];
        var keys = new List<RecordKey>();
        using var cursor = store.Cursor(Family.Index);
        for (cursor.SeekPrefix(prefix); keys.Count < most && cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            keys.Add(new RecordKey(cursor.Key[prefix.Length..].ToArray()));
        return keys;
    }

    public static bool Exist(CommitGroup group, TableState table) =>
        Enum.GetValues<Doubt>().Any(doubt => Read(group.State.Store, table.Id, doubt, 1).Count > 0);

    public static void Clear(CommitGroup group, TableState table)
    {
        if (table.Definition.Routing is not null || Exist(group, table)) group.RemoveRange(Family.Index, PrefixOf(table.Id));
    }

    public static CommitResult Resolve(CommitGroup group, Restored request)
    {
        if (!group.State.Tables.TryGetValue(request.Table, out var table)) return new CommitResult.Maintained(0);
        foreach (var key in request.Keys) Note(group, table, Doubt.Restored, key);
        return new CommitResult.Maintained(request.Keys.Length);
    }

    /// <summary>Called with the row that a change makes, before it replaces the current one.</summary>
    public static void OnMerged(CommitGroup group, PendingRow row, Row merged)
    {
        if (row.Current is { } before && CounterSums.SpansReset(before, merged)) Note(group, row.Table, Doubt.Counters, row.Key);
    }

    /// <summary>Looks at rows before they are united with those here, and returns the request.</summary>
    public static CommitRequest.TakeRows Watched(CommitGroup group, CommitRequest.TakeRows request)
    {
        if (!group.State.Tables.TryGetValue(request.Table, out var table)) return request;
        foreach (var (key, given) in request.Rows)
        {
            if (group.Find(table, key).Current is { } own && (CounterSums.SpansReset(own, given) || CounterSums.SpansReset(given, own)))
                Note(group, table, Doubt.Counters, key);
        }

        return request;
    }

    private static void Note(CommitGroup group, TableState table, Doubt doubt, RecordKey key) =>
        group.Batch.Put(Family.Index, [.. PrefixOf(table.Id), (byte)doubt, .. table.Definition.IsStrict ? default : key.Span], default);

    /// <summary>The entries lie under the version 0 of the <see cref="PassingIndex"/>, which no row has, so they go with their table.</summary>
    private static byte[] PrefixOf(int table) => [.. PassingIndex.PrefixOf(table), .. new byte[sizeof(double)]];

    /// <summary>Notes keys as <see cref="Doubt.Restored"/>.</summary>
    internal sealed record Restored(TableName Table, ImmutableArray<RecordKey> Keys) : CommitRequest;
}
