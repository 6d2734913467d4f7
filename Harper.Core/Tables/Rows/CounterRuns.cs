using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Identity;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>
/// Keeps a hot counter small (rule 4). A run is a series of increments of one counter by one origin, each with the sum of those before it. Any two of
/// them imply all between, so a row stores only the first and the last, and merges them in any order and any number of times.
/// </summary>
internal static class CounterRuns
{
    /// <summary>An origin starts a run once a counter has this many unsettled increments.</summary>
    public const int HotIncrements = 256;

    public static bool AreIn(ImmutableArray<CounterAdd> adds)
    {
        foreach (ref readonly var add in adds.AsSpan())
            if (add.Total is not null) return true;
        return false;
    }

    public static bool AreIn(in EncodedRecord patch)
    {
        for (var reader = new RecordReader(patch); reader.MoveNext();)
            if (RunningTotal.IncrementIn(reader.Value) is not null) return true;
        return false;
    }

    public static bool AreSame(in CounterAdd one, in CounterAdd other) =>
        one.Total is not null && one.Total.Start == other.Total?.Start && one.Stamp.Origin == other.Stamp.Origin && one.Name == other.Name;

    /// <summary>Whether a patch has an increment of a run that the row counts, even if the row does not list it.</summary>
    public static bool Counts(Row? row, in EncodedRecord patch, Stamp stamp)
    {
        if (row is null || !AreIn(row.Adds)) return false;
        for (var reader = new RecordReader(patch); reader.MoveNext();)
            if (RunningTotal.IncrementIn(reader.Value) is not null && stamp > new AttributeStamps(row, 1).Of(reader.Name)) return true;
        return false;
    }

    /// <summary>Whether a watermark, or a sum of a table that was sharded later, covers an increment.</summary>
    public static bool IsFolded(Row row, string name, Stamp stamp) =>
        CounterWatermarks.Covers(row, stamp, name) || row.Adds.Any(add => add.IsSum && add.Name == name && add.Counts(stamp));

    /// <summary>The patch by which an origin pins one of its increments. It adds nothing, since the rest of the run implies the amount.</summary>
    public static EncodedRecord PinOf(Row row, CounterAdd add)
    {
        var total = add.Total! with { PinnedAt = add.Stamp.Version };
        if (!DeviceEdit.IsLatest(row)) return new EncodedRecord(new Shape([add.Name]), total.EncodeWith(default));
        byte[] values = [.. total.EncodeWith(default), .. DeviceEdit.NoValue];
        return new EncodedRecord(new Shape([add.Name, DeviceEdit.Attribute]), values);
    }

    /// <summary>A pin is replicated as a new change, but merged at the version of its increment. Null for any other change.</summary>
    public static double? PinnedVersion(in Change change) => change is { Kind: ChangeKind.Patch, Value.Shape.Names: [_] or [_, DeviceEdit.Attribute] }
        ? RunningTotal.IncrementIn(change.Value.Values.Span)?.Total?.PinnedAt : null;

    public static bool IsPin(in Change change) => PinnedVersion(change) is not null;

    /// <summary>Merges an increment of a run. Returns the same array if it implies the increment already.</summary>
    public static ImmutableArray<CounterAdd> With(ImmutableArray<CounterAdd> adds, CounterAdd next)
    {
        var (first, last) = (next.Stamp.Version, next.Stamp.Version);
        for (var i = 0; i < adds.Length; i++)
        {
            var add = adds[i];
            if (add.IsTrace || !AreSame(add, next)) continue;
            if (add.Stamp == next.Stamp)
            {
                var both = (add.Amount == 0 && next.Amount != 0 ? next : add) with { Total = next.IsPinned && !add.IsPinned ? next.Total : add.Total };
                return both == add ? adds : adds.SetItem(i, both);
            }

            (first, last) = (Math.Min(first, add.Stamp.Version), Math.Max(last, add.Stamp.Version));
        }

        if (IsImplied(next)) return adds;
        var kept = ImmutableArray.CreateBuilder<CounterAdd>(adds.Length);
        foreach (var add in adds)
            if (!IsImplied(add)) kept.Add(add);
        kept.Add(next);
        return kept.DrainToImmutable();

        bool IsImplied(in CounterAdd add) => add.Stamp.Version > first && add.Stamp.Version < last && !add.IsPinned && AreSame(add, next);
    }

    /// <summary>Replaces the entries of each run with one increment, which has their sum and the stamp of the last.</summary>
    public static ImmutableArray<CounterAdd> Summed(ImmutableArray<CounterAdd> adds)
    {
        if (!AreIn(adds)) return adds;
        var summed = ImmutableArray.CreateBuilder<CounterAdd>(adds.Length);
        var runs = new Dictionary<RunKey, (int First, int Last)>();
        for (var i = 0; i < adds.Length; i++)
        {
            var add = adds[i];
            if (add.Total is null)
            {
                summed.Add(add);
                continue;
            }

            ref var run = ref CollectionsMarshal.GetValueRefOrAddDefault(runs, KeyOf(add), out var isKnown);
            if (!isKnown || add.Stamp < adds[run.First].Stamp) run.First = i;
            if (!isKnown || add.Stamp > adds[run.Last].Stamp) run.Last = i;
        }

        foreach (var run in runs.Values)
        {
            var (first, last) = (adds[run.First], adds[run.Last]);
            summed.Add(last.IsTrace ? last : CounterAdd.Of(last.Name, last.Stamp, last.TotalAfter.Minus(first.Total!.Before)));
        }

        return summed.DrainToImmutable();
    }

    /// <summary>
    /// The entries that settlement up to a version folds. A row with runs is folded only up to the end of a period, which no run crosses. All nodes
    /// therefore group the amounts alike, and round floats alike.
    /// </summary>
    public static ImmutableArray<CounterAdd> Due(ImmutableArray<CounterAdd> adds, double upTo)
    {
        var period = LongestPeriod(adds);
        return adds.RemoveAll(add => DueAt(add, period) > upTo);
    }

    /// <summary>The earliest version at which settlement folds an increment. Null if there is none.</summary>
    public static double? FirstDue(ImmutableArray<CounterAdd> adds)
    {
        var (period, first) = (LongestPeriod(adds), double.PositiveInfinity);
        foreach (ref readonly var add in adds.AsSpan())
            if (!add.IsTrace && !add.IsSum) first = Math.Min(first, DueAt(add, period));
        return double.IsFinite(first) ? first : null;
    }

    private static double DueAt(in CounterAdd add, double period) =>
        period == 0 || add.IsTrace ? add.Stamp.Version : add.Stamp.Version - (add.Stamp.Version % period) + period;

    /// <summary>Periods are powers of two, so all shorter ones end with the longest.</summary>
    private static double LongestPeriod(ImmutableArray<CounterAdd> adds)
    {
        var longest = 0.0;
        foreach (ref readonly var add in adds.AsSpan())
            if (add is { Total: { } total, IsTrace: false }) longest = Math.Max(longest, total.PeriodMs);
        return longest;
    }

    private static RunKey KeyOf(CounterAdd add) => new(add.Total!.Start, add.Stamp.Origin, add.Name);

    private readonly record struct RunKey(double Start, NodeName Origin, string Name)
    {
        // Starts hardly ever repeat, and hashing the names would take longer than the sum.
        public override int GetHashCode() => Start.GetHashCode();
    }
}
