using Harper.Core.Keys;
using Harper.Core.Reading;

namespace Harper.Actors.Routing;

/// <summary>Reads records of a routed table by the names that clients give them, with all spellings of a key in one question.</summary>
internal static class RoutedKeys
{
    /// <summary>One element for each name; null: there is no such record.</summary>
    /// <exception cref="Core.Operations.OperationError">502: no node that answers can tell.</exception>
    public static async ValueTask<VisibleRecord?[]> FindAsync(RoutedReader reader, IReadOnlyList<KeyName> names, IReadView own, CancellationToken cancellation)
    {
        var (table, keys) = (reader.Table, new List<RecordKey>(names.Count));
        var spellings = new System.Collections.Immutable.ImmutableArray<OtherKey>[names.Count];
        for (var i = 0; i < names.Count; i++)
        {
            keys.Add(names[i].Key);
            keys.AddRange((spellings[i] = table.OtherKeysOf(names[i])).Select(other => other.Key));
        }

        // The holders of another spelling are needed only if the first has no record, so they must not delay one that has.
        var options = new LookupOptions { Own = own, AtLeast = reader.AtLeast };
        var found = await RoutedLookup.FindAsync(reader.Routed.Table, keys, keys.Count == names.Count
            ? options : options with { Patience = Residency.RowBorrowing.Patience }, cancellation)
            .ConfigureAwait(false);
        if (Pick(found) is { } records) return records;
        if (keys.Count > names.Count) found = await RoutedLookup.FindAsync(reader.Routed.Table, keys, options, cancellation).ConfigureAwait(false);
        return Pick(found) ?? throw found.Failure!;

        VisibleRecord?[]? Pick(FoundRows rows)
        {
            var picked = new VisibleRecord?[names.Count];
            for (int i = 0, first = 0; i < names.Count; first += spellings[i++].Length + 1)
            {
                for (var at = first; at <= first + spellings[i].Length && picked[i] is null; at++)
                {
                    if (!rows.IsKnown(at)) return null;
                    if (reader.See(keys[at], rows[at]) is { } record && (at == first || spellings[i][at - first - 1].Fits(record.Record, table.PrimaryKey)))
                        picked[i] = record;
                }
            }

            return picked;
        }
    }

    /// <summary>The named records that exist, in the order of their names.</summary>
    public static RoutedCursor.Batches Of(RoutedReader reader, List<KeyName> names, IReadView own)
    {
        var done = 0;
        return async (wanted, cancellation) =>
        {
            var batch = names.GetRange(done, Math.Min(wanted, names.Count - done));
            var records = await FindAsync(reader, batch, own, cancellation).ConfigureAwait(false);
            return ([.. records.OfType<VisibleRecord>()], (done += batch.Count) == names.Count);
        };
    }
}
