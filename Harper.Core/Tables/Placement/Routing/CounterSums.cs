using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>
/// Keeps the counters of routed tables short. An add never goes into its value, since no other node could tell that it has. The adds of one origin become
/// one sum instead, which counts every add of that origin up to its stamp.
/// </summary>
internal static class CounterSums
{
    /// <summary>Sums the adds up to a version, none of which the row may lack. Returns the same instance when there are none.</summary>
    /// <param name="origin">Null: of every origin.</param>
    public static Row Fold(Row row, double upTo, NodeName? origin = null)
    {
        if (CounterRuns.AreIn(row.Adds)) row = WithEndedRunsSummed(row, upTo, origin);
        if (!row.Adds.Any(add => !add.IsSum && IsDue(add))) return row;
        var adds = ImmutableArray.CreateBuilder<CounterAdd>();
        foreach (var run in row.Adds.Where(IsDue).OrderBy(add => add.Stamp).GroupBy(add => (add.Name, add.Stamp.Origin)))
        {
            // Whole numbers are added without rounding, so a sum ends before it would need that.
            var (sum, count) = (default(CounterAdd), 0);
            foreach (var add in run.TakeWhile(add => count == 0 || sum.Increment.CanCombine(add.Increment)))
                (sum, count) = (CounterAdd.Of(add.Name, add.Stamp, sum.Increment.Plus(add.Increment)) with { IsSum = true }, count + 1);
            adds.Add(sum);
            adds.AddRange(run.Skip(count));
        }

        adds.AddRange(row.Adds.Where(add => !IsDue(add)));
        var isSame = adds.Count == row.Adds.Length && adds.Count(add => add.IsSum) == row.Adds.Count(add => add.IsSum);
        return isSame ? row : row with { Adds = adds.DrainToImmutable() };

        bool IsDue(CounterAdd add) => add is { IsTrace: false, Total: null } && add.Stamp.Version <= upTo && (origin is null || add.Stamp.Origin == origin);
    }

    /// <summary>Whether one form of a row has a sum that may count adds from before a change by which the other form has set the counter.</summary>
    public static bool SpansReset(Row summed, Row other)
    {
        foreach (var add in summed.Adds)
        {
            if (add is not ({ IsSum: true } or { Total: not null, IsTrace: false }) || other.IsGoneHere) continue;
            var set = new AttributeStamps(other, 1).Of(add.Name);
            if (add.Stamp > set && set > new AttributeStamps(summed, 1).Of(add.Name)) return true;
        }

        return false;
    }

    /// <summary>The row as it may be united with others. A node that is not routed yet still has the adds of its partial rows.</summary>
    public static Row ToUnite(Row row, Schema.TableDefinition table) => table.IsRouted ? row : WithoutAddsToMarks(row);

    /// <summary>A partial row without the adds to values that it lacks. Their holders may have added them up before the table was routed.</summary>
    public static Row WithoutAddsToMarks(Row row) =>
        row.Adds.RemoveAll(add => PartialRow.IsElsewhere(RowOverlay.Find(row.Value, add.Name).Span)) is var adds && adds.Length < row.Adds.Length
            ? row with { Adds = adds }
            : row;

    /// <summary>A run from before the table was sharded has ended with its period, or with the next increment of its origin.</summary>
    private static Row WithEndedRunsSummed(Row row, double upTo, NodeName? origin)
    {
        var open = row.OpenAdds;
        var ended = open.RemoveAll(add => add.Total is null || (origin is not null && add.Stamp.Origin != origin) || !HasEnded(add));
        return ended.IsEmpty ? row : row with { Adds = open.RemoveRange(ended).AddRange(CounterRuns.Summed(ended)) };

        bool HasEnded(CounterAdd add) => add.Total!.End <= upTo || open.Any(next => next.Name == add.Name && next.Stamp.Origin == add.Stamp.Origin
            && next.Stamp > add.Stamp && next.Stamp.Version <= upTo && !CounterRuns.AreSame(add, next));
    }
}
