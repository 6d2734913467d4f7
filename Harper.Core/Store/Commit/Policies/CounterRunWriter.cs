using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// The writer's part of <see cref="CounterRuns"/>: it gives this node's increments their running totals, and splits a run at a late assignment.
/// </summary>
internal sealed class CounterRunWriter
{
    /// <summary>Tables with local constraints already have the file format of runs, so they start them early, which makes their rows cheaper.</summary>
    private const int HotIncrementsOfLocalConstraints = 2;

    /// <summary>Runs of larger amounts would end after a few increments.</summary>
    private const double MaxPlainAmount = 1L << 43;

    /// <summary>About a second.</summary>
    private const byte MinPeriodBits = 10;

    /// <summary>The difference of two totals below this is exact as a float64.</summary>
    private const double MaxPlainTotal = 1L << 52;

    /// <summary>
    /// Only runs that began at or after this version are continued. The row of an older one may lack its last increments, after a restore or because the
    /// row came from another node, and two increments must never claim the same place in a run.
    /// </summary>
    private double? _continuesFrom;

    private double _lastWritten;

    /// <summary>Logs the pins of a group. A node that got a run by a copy cannot split it without them.</summary>
    public void LogPins(CommitGroup group)
    {
        if (group.Scratch.Pins.Count == 0) return;
        group.Bound(null);
        foreach (var (row, first) in group.Scratch.Pins.ToList())
        {
            // The assignment may have been rolled back or overwritten since.
            if (row.Table.IsDropped || row.Current is not { } current || !NeedsPin(current, first)) continue;
            if (!WritesRuns(group, row.Table)) continue;
            var patch = new Change(row.Table.Name, row.Key, ChangeKind.Patch, CounterRuns.PinOf(current, first));
            var pin = patch.Expiring(current.ExpiresAt, current.ExpirySource);
            if (first.Stamp.Origin != group.State.Self)
            {
                RemoteResolution.Apply(group, new Transaction(first.Stamp, null, [pin]), RemoteResolution.Unordered);
                continue;
            }

            var stamp = new Stamp(group.NextVersion, group.State.Self);
            _lastWritten = stamp.Version;
            var changes = new TransactionChanges(group, group.BeginTransaction());
            changes.Add(row, pin);
            group.Log(stamp, group.Positions.Through.GetValueOrDefault(stamp.Origin), user: null, changes.ApplyAll(stamp, out _));
            RemoteResolution.AdvanceThrough(group, stamp, under: null);
        }

        group.Keep();
    }

    /// <summary>Called for a transaction of this node, before its changes are applied.</summary>
    public void AddTotals(CommitGroup group, TransactionChanges changes, Stamp stamp)
    {
        _lastWritten = stamp.Version;
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes[i].Kind != ChangeKind.Patch || changes.Row(i) is not { Current: { Exists: true, Adds.IsEmpty: false } current } row) continue;
            if (!WritesRuns(group, row.Table)) continue;
            var hot = row.Table.Definition.HasLocalConstraints ? HotIncrementsOfLocalConstraints : group.State.Settings.HotIncrements;
            if (current.Adds.Length < hot && !CounterRuns.AreIn(current.Adds)) continue;

            // A hub gets only the ends of a withheld run, and the edge cannot split it for a delayed write once the row has left.
            if (current.Adds.Length < CounterRuns.HotIncrements && Edges.GivenMarks.SendsLess(group, row.Table.Name)) continue;
            var patch = new RowOverlay(changes[i].Value);
            for (var reader = new RecordReader(changes[i].Value); reader.MoveNext();)
            {
                if (!Increment.TryRead(reader.Value, out var amount) || !FitsRun(amount)) continue;
                if (NextTotal(group, Inspect(current, reader.Name, stamp.Origin, hot), amount, stamp) is { } total)
                    patch.Set(reader.Name, total.EncodeWith(amount));
            }

            changes.SetValue(i, patch.Build());
        }
    }

    /// <summary>Called after a change was merged into a row.</summary>
    public void OnMerged(CommitGroup group, PendingRow row, in Change change, Stamp stamp, bool changed)
    {
        if (row.Current is not { } merged || !CounterRuns.AreIn(merged.Adds)) return;
        if (change.Kind == ChangeKind.Patch) group.Receipts.Increments.Add(row, change.Value, stamp);
        if (!changed) return;
        var isFromPeer = stamp.Origin == group.State.Self && stamp.Version != _lastWritten;
        if (isFromPeer) _continuesFrom = null;
        foreach (var add in merged.Adds)
        {
            var spansChange = !add.IsTrace && add.Total?.Start <= stamp.Version && add.Stamp > stamp;
            if (spansChange && new AttributeStamps(merged, 1).Of(add.Name) == stamp) Split(group, row, add, stamp);
        }
    }

    /// <summary>A copy may have filled in the amount of the increment since the split, so the entries need not be equal.</summary>
    private static bool NeedsPin(Row row, CounterAdd first) =>
        row.Adds.Any(add => add is { IsTrace: false, IsPinned: false } && add.Stamp == first.Stamp && CounterRuns.AreSame(add, first));

    /// <summary>An assignment has removed the beginning of a run, so the run's first increment after it becomes the new beginning.</summary>
    private static void Split(CommitGroup group, PendingRow row, CounterAdd listed, Stamp assignment)
    {
        var current = row.Current!;
        if (current.Adds.Any(add => CounterRuns.AreSame(add, listed) && add.Stamp < listed.Stamp)) return;
        var first = group.Receipts.Increments.FirstAfter(row, listed, assignment);
        group.Replace(row, current with { Adds = CounterRuns.With(current.Adds, first) });

        // An edge does not receive the assignment if the row has left its filter, so its hub pins the increment.
        var isOfEdge = first.Stamp < listed.Stamp && group.Positions.FilterOfEdge(first.Stamp.Origin)?.Down.ContainsKey(row.Table.Name) == true;
        if ((first.Stamp.Origin == group.State.Self || isOfEdge) && !first.IsPinned) group.Scratch.Pins.Add((row, first));
    }

    /// <summary>Sharded tables sum their counters in their own way (rule 46).</summary>
    private static bool WritesRuns(CommitGroup group, TableState table) => table.Definition.HasLocalConstraints
        || (table is { Rules: WholeRowRules, Definition.Replicate: not false } && !group.State.Name.IsSystem && group.State.Settings.PeersReadCounterRuns());

    private static bool FitsRun(Increment amount) => amount.Exact is not null || Math.Abs(amount.Amount) <= MaxPlainAmount;

    private static (bool IsHot, CounterAdd NewestOwn) Inspect(Row row, string name, NodeName self, int hotIncrements)
    {
        var (unsettled, hasRun, newest) = (0, false, default(CounterAdd));
        foreach (var add in row.Adds)
        {
            if (add.IsTrace || add.Name != name) continue;
            unsettled++;
            hasRun |= add.Total is not null;
            if (add.Stamp.Origin == self && add.Stamp.Version > newest.Stamp.Version) newest = add;
        }

        return (hasRun || unsettled >= hotIncrements, newest);
    }

    private RunningTotal? NextTotal(CommitGroup group, (bool IsHot, CounterAdd NewestOwn) counter, Increment amount, Stamp stamp)
    {
        if (!counter.IsHot) return null;
        if (counter.NewestOwn.Total is { } total && total.Start >= _continuesFrom && stamp.Version < total.End)
        {
            var before = counter.NewestOwn.TotalAfter;
            var staysExact = (before.Exact ?? amount.Exact) is null ? Math.Abs(before.Amount + amount.Amount) < MaxPlainTotal : before.CanCombine(amount);
            if (staysExact) return new RunningTotal(total.Start, before, total.PeriodBits);
        }

        // Periods grow while settlement waits for a member, so a long outage adds only a few runs to the row.
        var waitedMs = Math.Max(1, stamp.Version - group.Positions.SettledTo);
        var periodBits = Math.Clamp(Math.ILogB(waitedMs), MinPeriodBits, RunningTotal.MaxPeriodBits);
        _continuesFrom ??= stamp.Version;
        return new RunningTotal(stamp.Version, default, (byte)periodBits);
    }
}
