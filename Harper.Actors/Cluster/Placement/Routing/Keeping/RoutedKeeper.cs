using Harper.Core.Identity;
using Harper.Core.Routing;
using Harper.Core.Schema;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Makes a routed table right whatever the streams did, and says how far it may be settled. It reaches other nodes only by the table's questions, and knows
/// only the table's clock. One step runs at a time.
/// </summary>
internal sealed class RoutedKeeper(RoutedTable routed)
{
    /// <summary>A row that was read before a change may be stored this much later, by a write that has borrowed it or by the slow path.</summary>
    public const double SettleMarginMs = 120_000;

    /// <summary>The word on what is placed moves in such steps, so that an idle node seldom has something new to say.</summary>
    private const double PlacedStepMs = 30_000;

    /// <summary>Nodes disagree about the layout for a moment whenever it changes.</summary>
    private const double DisagreeingMs = 60_000;

    private readonly AwayOrigins _away = new(routed);
    private readonly ListSearch _lists = new(routed);
    private volatile KeeperShift? _shift;
    private double? _disagreeingSince;
    private double _placedTo, _movingAt = double.NegativeInfinity;
    private long _taken, _dropped;
    private int _isStepping;

    /// <summary>Safe for any thread.</summary>
    public void Count(int taken = 0, int dropped = 0)
    {
        Interlocked.Add(ref _taken, taken);
        Interlocked.Add(ref _dropped, dropped);
    }

    /// <summary>The position of this log up to which the peer has its share; negative: none is known. Safe for any thread.</summary>
    public double PlacedOn(NodeName peer, TableRouting under) =>
        _shift is { } shift && shift.IsUnder(under) ? shift.Told.GetValueOrDefault(peer, KeeperCursor.WholeTable) : KeeperCursor.WholeTable;

    /// <summary>
    /// Whether a record that a change in this log has moved may still lie in its old place, or lack earlier changes in its new one. Safe for any thread.
    /// </summary>
    public bool IsMoving(TableDefinition table) => routed.Table.Database.Engine.NotesOf(table) is { } notes && IsMoving(notes);

    /// <summary>For how long no record has been moving, if none <see cref="IsMoving(TableDefinition)"/>. Safe for any thread.</summary>
    public double RestedMs => routed.Table.Now - Volatile.Read(ref _movingAt);

    /// <summary>Whether a row here may be a former form of a record that has moved away. Safe for any thread.</summary>
    public bool MayHaveFormerRows(TableDefinition table) =>
        routed.Table.Database.Engine.NotesOf(table) is { RemadeAfter: >= 0 and var remade } && remade >= Volatile.Read(ref _placedTo);

    /// <summary>Does a bounded piece of work. True: more is waiting.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _isStepping, 1) == 1) return false;
        try
        {
            return await WorkAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            // The next step begins at the same place, and an alarm names the cause until one succeeds.
            routed.Table.Status = routed.Table.Status with { Halted = failure.Message };
            return false;
        }
        finally
        {
            Volatile.Write(ref _isStepping, 0);
        }
    }

    private async Task<bool> WorkAsync(CancellationToken cancellation)
    {
        var (table, now) = (routed.Table, routed.Table.Now);
        if (table.Definition is not { IsRouted: true, Routing: { } routing } definition || table.Database.Engine.NotesOf(definition) is not { } notes)
            return false;
        if (_shift is not { } shift || !shift.IsUnder(routing))
            _shift = shift = new KeeperShift(routed, routing, table.Database.Engine.CursorOf(definition));

        var present = routing.Layout.Nodes.Select(node => node.Name).Where(node => node != routed.Self && routed.IsPresent(node)).ToHashSet();
        var path = new SlowPath(routed, routing, present, cancellation);
        if (notes.TakeCrowded() is { Count: > 0 } crowded)
        {
            // A record of a scattered table may move on while its sums travel.
            if (routing.Layout.IsScattered) shift.Doubt(crowded);
            await HotCounters.SumAsync(routed, routing, crowded, path, cancellation).ConfigureAwait(false);
        }

        shift.Meet(present);

        // Until all nodes are routed no row may go, and every change still reaches every node.
        var others = present.Where(node => routed.Reports.GetValueOrDefault(node)?.LayoutId != routing.Layout.Id).Order().ToList();
        _disagreeingSince = others.Count == 0 ? null : _disagreeingSince ?? now;
        var hasMore = others.Count == 0 && routing.Mode != RoutingMode.Routed && await shift.StepAsync(path, notes).ConfigureAwait(false);
        if (others.Count == 0) await _away.StepAsync(routing.Layout, present, cancellation).ConfigureAwait(false);
        if (others.Count == 0) await routed.Reunion.StepAsync(routing.Layout, present, cancellation).ConfigureAwait(false);
        if (others.Count == 0) await PlaceTakenAsync(routing, path, notes.Arrivals).ConfigureAwait(false);
        hasMore |= await _lists.StepAsync(definition, routing, notes.Lists).ConfigureAwait(false);
        Settle(shift, notes, path.AreAllPresent, now);
        var status = table.Status;
        table.Status = shift.Describe(status) with
        {
            Rule = routing.Layout.Rule.Json,
            Fetched = status.Fetched + Interlocked.Exchange(ref _taken, 0),
            Released = status.Released + Interlocked.Exchange(ref _dropped, 0),
            Handed = status.Handed + path.Handed,
            Halted = now - _disagreeingSince > DisagreeingMs ? Disagreement(others) : null,
        };
        return hasMore;
    }

    /// <summary>
    /// The giver of a row may have died before it dropped the former one, or its request may have arrived after its timeout. While the table rebalances,
    /// the rows wait for the proof.
    /// </summary>
    private async Task PlaceTakenAsync(TableRouting routing, SlowPath path, Arrivals arrivals)
    {
        if (!routed.IsProven || arrivals.Taken() is not [_, ..] taken) return;
        var mayLook = routing is { Filters: true, Relied: [_] } && path.AreAllPresent;
        var open = mayLook ? await path.PlaceAsync(taken, static (_, _) => { }).ConfigureAwait(false) : taken;
        arrivals.ClearTaken(taken.Except(open), routed.Table.Now);
    }

    private bool IsMoving(KeeperNotes notes) => notes.MovedAfter is >= 0 and var moved && moved >= Volatile.Read(ref _placedTo);

    private static string Disagreement(List<NodeName> others) =>
        $"it places records otherwise than {string.Join(", ", others)}: see whether all nodes reach each other, and have the same 'replicateTo'";

    /// <param name="now">A time before the step. Every later write of this node has a version above it.</param>
    private void Settle(KeeperShift shift, KeeperNotes notes, bool areAllPresent, double now)
    {
        if (IsMoving(notes)) Volatile.Write(ref _movingAt, routed.Table.Now);
        Volatile.Write(ref _placedTo, shift.PlacedTo);
        var head = routed.Table.Database.Engine.Positions.Head;
        notes.Arrivals.Clear(shift.PlacedTo, head, areAllPresent, routed.Table.Now);
        var placed = shift.PlacedTo >= head ? now : Math.Min(now, shift.PlacedTo);
        routed.PlacedTo = Math.Max(routed.PlacedTo, Math.Floor(placed / PlacedStepMs) * PlacedStepMs);
        if (!routed.IsProven) return;

        // A member under another layout may keep rows that nobody owes a delete, such as one that was lost.
        var least = routed.Members.Min(node => node == routed.Self ? routed.PlacedTo
            : routed.Reports.GetValueOrDefault(node) is { } report && report.LayoutId == shift.Routing.Layout.Id ? report.PlacedTo : 0);
        notes.SettleLimit = Math.Max(0, least - SettleMarginMs);
        notes.HighestSettleLimit = Math.Max(notes.HighestSettleLimit, notes.SettleLimit);
    }
}
