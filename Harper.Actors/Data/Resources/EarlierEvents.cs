using Harper.Actors.Databases;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Rest;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Resources;

/// <summary>Finds the place before the last events of a subscription, for a reader that wants to begin with them.</summary>
internal static class EarlierEvents
{
    private const int MaxCount = 10_000, StretchBytes = 256 << 10, MaxBytes = 64 << 20;

    public static void Check(int count)
    {
        if (count > MaxCount) throw OperationError.Bad($"A subscription begins with at most {MaxCount} earlier events");
    }

    /// <param name="withChanges">Changes of records count too, not only messages.</param>
    public static async Task<LogPlace> PlaceAsync(SubscribedQuery query, int count, bool withChanges, CancellationToken cancellation)
    {
        Check(count);
        await query.Table.Database.WaitForShownAsync(cancellation).ConfigureAwait(false);
        var (engine, began) = (query.Table.Database.Engine, query.Definition.Began);
        using var session = query.Reader.Beside();
        var table = new Data.TableAccess(query.Table.Database, query.Definition, session.Caller);
        var place = LogPlace.AtEnd(engine.Positions);
        var (before, wanted, oldest, times) = (Math.BitIncrement(place.Position), count, place, new List<double>());
        for (var bytes = 0L; count > 0 && before > 0 && bytes < MaxBytes; cancellation.ThrowIfCancellationRequested())
        {
            var stretch = query.Table.Database.AsEvents(engine.ReadLogBackwards(before, StretchBytes));
            foreach (var entry in stretch.Transactions)
            {
                if (entry.Position < began) return Checked(place, isCut: false);
                var (index, lacked) = (entry.Changes.Length, count);
                while (count > 0 && --index >= 0)
                    if (Counts(entry.Changes[index])) count--;
                var earlier = Before(place, entry);

                // A copy has brought what came before, so the log cannot show it.
                if (!earlier.IsWithin(engine.Positions)) return Checked(place, isCut: count < lacked);

                // The version of an entry that came in no order does not say when it was published.
                times.AddRange(Enumerable.Repeat(double.IsNaN(entry.Previous) ? entry.Position : entry.Stamp.Version, lacked - count));
                if (count == 0) return Checked(index > 0 ? earlier.After(entry, index - 1) : earlier, isCut: false);
                if (count < lacked) oldest = earlier;
                (place, bytes) = (earlier, bytes + entry.Bytes);
            }

            before = stretch.ReadThrough;
            await Task.Yield();
        }

        return count <= 0 || before <= 0 ? Checked(place, isCut: false) : Checked(oldest, isCut: true);

        LogPlace Checked(LogPlace start, bool isCut)
        {
            var lostTo = LogReach.LostTo(engine.Positions, query.Definition);
            if ((isCut || lostTo > 0) && times.Count(time => time > lostTo) is var sure && sure < wanted) Warn(query, sure, wanted);
            return start;
        }

        bool Counts(LoggedChange logged) =>
            query.Concerns(logged.Change) && (logged.IsPublished || (withChanges && logged.IsApplied))
            && (table.Rule is null
                || session.Shows(table, new(default, RowRights.RecordOf(Message.Of(logged.Change.Value), logged.Change.Key, table.Definition), 0, null)));
    }

    public static void Warn(SubscribedQuery query, int sure, int wanted) => query.Warn?.Invoke(
        $"Only {sure} of {wanted} earlier events of '{query.Definition.Name}' are surely the last. Others may be missing, because the log was trimmed, "
        + $"began with a copy, or was searched only in its last {MaxBytes >> 20} MiB: go on after a place, or keep them as records");

    private static LogPlace Before(LogPlace place, LoggedTransaction entry)
    {
        var position = Math.BitDecrement(entry.Position);
        var seen = double.IsNaN(entry.Previous) ? place.Seen : new EventId(place.Seen.Seen.SetItem(entry.Stamp.Origin, entry.Previous));
        return new LogPlace(seen, LooseMarks.At(position), place.Log, position);
    }
}
