using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Actors.Residency;

/// <summary>Opens this node's part of a <see cref="MergedScan"/>.</summary>
internal static class ReplicaIndexes
{
    /// <summary>A question works on the sketches of vectors for a part of its asker's patience. The next one goes on where it has stopped.</summary>
    private static readonly TimeSpan MostPreparing = TimeSpan.FromMilliseconds(700);

    /// <summary>Null: this node has no such index, or it is not ready.</summary>
    public static async ValueTask<IRecordCursor?> OpenAsync(SpreadTable table, IReadView view, TableDefinition definition, IndexWalk walk)
    {
        var (scan, started) = ((MergedScan)walk.Order!, Stopwatch.GetTimestamp());
        while (table.Tables?.Vectors is { } room && scan.Prepare(view, definition, room))
        {
            if (Stopwatch.GetElapsedTime(started) > MostPreparing) return null;
            await Task.Yield();
        }

        return scan.Open(view, definition, walk.Range.After);
    }

    /// <summary>The next places of any walk; null: see <see cref="OpenAsync"/>.</summary>
    public static async ValueTask<ImmutableArray<IndexPlace>?> ReadAsync(
        SpreadTable table, IReadView view, TableDefinition definition, IndexWalk walk, int limit)
    {
        if (walk.Order is null) return walk.Read(view, definition, limit);
        using var records = await OpenAsync(table, view, definition, walk).ConfigureAwait(false);
        if (records is null) return null;
        var places = ImmutableArray.CreateBuilder<IndexPlace>();
        while (places.Count < limit && records.MoveNext()) places.Add(walk.PlaceOf(records.Current)!.Value);
        return places.DrainToImmutable();
    }
}
