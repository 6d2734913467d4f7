using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// The duty of a node under one layout and mode: it answers for each row that it stores until all holders have it (rule 41). It walks through the table once,
/// follows the log, and keeps for each node that is away the place from which it must look again.
/// </summary>
internal sealed class KeeperShift
{
    /// <summary>How often a cursor that only moves is stored. A restart looks at that much of the log again.</summary>
    private const double StoreMs = 10_000, UnconfirmedMs = 60_000;

    private const int MostMissing = 20_000, NamedMissing = 20;

    private readonly RoutedTable _routed;
    private readonly HashSet<RecordKey> _partial = [];

    /// <summary>For each node that went down during the table scan: the first row that it has missed.</summary>
    private readonly Dictionary<NodeName, (int Round, RecordKey Key)> _skipped = [];
    private OpenRows _open = new();
    private ImmutableDictionary<NodeName, double> _owed = [];
    private TableWalk? _walk;
    private bool _isWalkStored;

    /// <summary>Null: the table must be walked first.</summary>
    private LogDuty? _log;
    private (KeeperCursor? Cursor, double At) _stored;
    private IReadOnlySet<NodeName> _present = new HashSet<NodeName>();
    private object? _floor;
    private bool _isBehind;

    public KeeperShift(RoutedTable routed, TableRouting routing, KeeperCursor? stored)
    {
        (_routed, Routing) = (routed, routing);
        if (stored?.IsOf(routing) == true) (_log, _owed, _stored) = (new LogDuty(routed, routing, stored.Followed), stored.Owed, (stored, routed.Table.Now));
    }

    public TableRouting Routing { get; }

    /// <summary>The walk has ended, and no row of it waits for a holder that is away.</summary>
    public bool HasWalked { get; private set; }

    /// <summary>For each peer: the position up to which it has its share of this node's rows. Any thread may read this.</summary>
    public ImmutableDictionary<NodeName, double> Told { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = [];

    /// <summary>The position up to which every row is on all its holders; negative: none is known.</summary>
    public double PlacedTo => Owed.Values.Append(Placed).Min();

    /// <summary>The same for the holders that are present.</summary>
    private double Placed => _log is null || _walk is { HasEnded: false } ? KeeperCursor.WholeTable : Math.Min(_log.Followed, _open.Oldest);

    /// <inheritdoc cref="KeeperCursor.Owed"/>
    private ImmutableDictionary<NodeName, double> Owed =>
        _skipped.Keys.Aggregate(_owed, (owed, node) => owed.SetItem(node, KeeperCursor.WholeTable));

    private IDatabaseHandle Database => _routed.Table.Database;

    public bool IsUnder(TableRouting routing) => (Routing.Layout.Id, Routing.Since) == (routing.Layout.Id, routing.Since);

    /// <summary>Comes before each step, also while nodes disagree: one that is back must not count on a walk that it has missed.</summary>
    public void Meet(IReadOnlySet<NodeName> present)
    {
        var back = _owed.Where(owed => present.Contains(owed.Key)).ToList();
        (_owed, _present) = (_owed.RemoveRange(present), present);
        if (back.Count > 0) _log?.Rewind(back.Min(owed => owed.Value));
        if (_log is not null && (_log.Followed < 0 || IsTrimmed(_log.Followed, mustLook: back.Count > 0))) (_log, _walk) = (null, null);
        if (_walk is null) _skipped.Clear();
        else ResumeWalk(_walk);
        NoteProgress();
    }

    /// <summary>Gives rows to the slow path of the next step.</summary>
    public void Doubt(List<RecordKey> keys)
    {
        if (_log is not null) _open.Note(keys, keys, _log.Followed, _routed.Table.Now);
    }

    /// <returns>Whether more is waiting.</returns>
    public async Task<bool> StepAsync(SlowPath path, KeeperNotes notes)
    {
        if (_log is null)
        {
            await _routed.Deliveries.ListOldPassingRowsAsync().ConfigureAwait(false);

            // All present peers are under this layout by now, so what they sent and dropped under their last one is in the rows.
            var head = Database.Engine.Positions.Head;
            (_walk, _log) = (new TableWalk(_routed, Routing.Layout, head, _present), new LogDuty(_routed, Routing, head));
            (_open, _owed, _isWalkStored) = (new OpenRows(), [], false);
            _partial.Clear();
        }

        await PlaceAsync(path, _open.Due(), double.PositiveInfinity).ConfigureAwait(false);
        var hasMore = false;
        if (!_open.IsFull)
        {
            var stretch = _log.Next(_present, notes);

            // The log may have been trimmed since the step began. Passing over the gap would report its rows as delivered.
            if (IsTrimmed(_log.Followed, mustLook: false))
            {
                (_log, _walk) = (null, null);
                return true;
            }

            await PlaceAsync(path, stretch.Keys, _log.Followed).ConfigureAwait(false);
            foreach (var node in Routing.Layout.Nodes)
                if (stretch.Through > _log.Followed && node.Name != _routed.Self && !_present.Contains(node.Name)) Owe(node.Name, _log.Followed);
            _log.Pass(stretch.Through);
            hasMore = _isBehind = stretch.HasMore;
        }

        if (!_open.IsFull && _walk is { HasEnded: false } walk)
        {
            // The rows count as open before they are tried, since the walk does not come to them again.
            var keys = walk.Next(key => _ = _partial.Count < MostMissing && _partial.Add(key));
            _open.Note(keys, keys, KeeperCursor.WholeTable, _routed.Table.Now);
            await PlaceAsync(path, keys, KeeperCursor.WholeTable).ConfigureAwait(false);
            hasMore |= !walk.HasEnded;
        }

        NoteProgress();
        await StoreAsync().ConfigureAwait(false);
        return hasMore && path.Failure is null;
    }

    public KeeperStatus Describe(KeeperStatus status)
    {
        // Until the layout is proven, the values of a partial row may be on their way.
        if (_routed.IsProven && _partial.Count > 0)
        {
            using var view = Database.OpenView();
            var table = _routed.Table.In(view.Catalog);
            _partial.RemoveWhere(key => table is null || view.ReadRow(table, key) is not { } row || PartialRow.IsWhole(row.Value));
        }

        return status with
        {
            IsChecking = !HasWalked,
            Checked = _isWalkStored ? 0 : _walk?.Checked ?? 0,
            Followed = _log?.Followed ?? 0,
            IsBehind = _isBehind,
            Waiting = _open.Count,
            Unconfirmed = _open.CountBefore(_routed.Table.Now - UnconfirmedMs),
            Missing = _routed.IsProven ? _partial.Count : 0,
            SomeMissing = _routed.IsProven && !Routing.Layout.IsStrict ? [.. _partial.Take(NamedMissing)] : [],
        };
    }

    private async Task PlaceAsync(SlowPath path, List<RecordKey> keys, double after)
    {
        if (keys.Count == 0) return;
        List<(NodeName Node, RecordKey Key)> skipped = [];
        var open = await path.PlaceAsync(keys, OnAway).ConfigureAwait(false);
        foreach (var ofNode in skipped.GroupBy(each => each.Node, each => each.Key))
        {
            var first = _walk!.FirstOf(ofNode);
            if (!_skipped.TryGetValue(ofNode.Key, out var known) || first.CompareTo(known) < 0) _skipped[ofNode.Key] = first;
        }

        _open.Note(keys, open, after, _routed.Table.Now);

        void OnAway(RecordKey key, NodeName node)
        {
            var position = Math.Min(after, _open.PositionOf(key));
            if (position < 0 && _walk?.CanResumeFor(node) == true) skipped.Add((node, key));
            else Owe(node, position);
        }
    }

    /// <summary>Goes back to the first row that a returned node has missed. A scan that restarted might never end on a link that keeps resetting.</summary>
    private void ResumeWalk(TableWalk walk)
    {
        if (_skipped.Where(each => _present.Contains(each.Key)).ToList() is not [_, ..] returned) return;
        foreach (var (node, _) in returned) _skipped.Remove(node);

        // Retries of later rows would use up a short-lived connection, so the scan finds them again instead.
        var places = returned.ConvertAll(each => each.Value);
        if (_open.RemoveScanned() is [_, ..] open) places.Add(walk.FirstOf(open));
        var first = places.Min();
        walk.Rewind(first);
        _open.Note([first.Key], [first.Key], KeeperCursor.WholeTable, _routed.Table.Now);
        _isWalkStored = false;
    }

    private void Owe(NodeName node, double after)
    {
        if (!(_owed.GetValueOrDefault(node, double.PositiveInfinity) <= after)) _owed = _owed.SetItem(node, after);
    }

    private void NoteProgress()
    {
        var placed = Placed;
        HasWalked = PlacedTo >= 0;
        if (HasWalked != _routed.HasWalked(Routing)) _routed.NoteWalked(HasWalked ? Routing : null);
        foreach (var node in Routing.Layout.Nodes.Select(node => node.Name).Where(node => node != _routed.Self))
        {
            var position = Math.Min(placed, Owed.GetValueOrDefault(node, placed));
            if (position <= Told.GetValueOrDefault(node, KeeperCursor.WholeTable)) continue;
            Told = Told.SetItem(node, position);
            _log!.Tell(node, position);
        }
    }

    /// <summary>Whether entries after the position may have left the log.</summary>
    private bool IsTrimmed(double position, bool mustLook)
    {
        var floor = Database.Engine.Positions.Floor;
        var hasMoved = !ReferenceEquals(_floor, floor);
        _floor = floor;
        return (hasMoved || mustLook) && !floor.IsEmpty && position < Database.LogEnd
            && !(Database.Engine.ReadLog(0, 1).Transactions is [var oldest, ..] && oldest.Position <= position)
            && floor.Any(origin => origin.Value > 0 && !(Database.Engine.Positions.CopiedAt.TryGetValue(origin.Key, out var at) && origin.Value <= at));
    }

    private async Task StoreAsync()
    {
        var (cursor, now) = (new KeeperCursor(Routing.Layout.Id, Routing.Since, Placed, Owed), _routed.Table.Now);
        var isRecent = _stored.Cursor is { } last && (last.Followed == cursor.Followed || now - _stored.At < StoreMs);
        if (cursor.Followed < 0 || (isRecent && (_walk is null || _isWalkStored))) return;
        await Database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.StoreCursor(_routed.Table.Name, cursor)).ConfigureAwait(false);
        (_stored, _isWalkStored) = ((cursor, now), true);
    }
}
