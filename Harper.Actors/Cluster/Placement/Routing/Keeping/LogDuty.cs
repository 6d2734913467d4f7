using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Follows the log of a routed table, and finds the rows that the streams may not have put in place (rule 43). While all goes well in a keyed table it reads
/// nothing, and only compares vectors.
/// </summary>
internal sealed class LogDuty(RoutedTable routed, TableRouting routing, double followed)
{
    private const int LogBytes = 1 << 20, MostMoments = 64;

    private readonly Discharge _discharge = new(routed.Self);
    private readonly Queue<Moment> _moments = new();

    /// <summary>A moment at or before <see cref="Followed"/>; null: none is known, so the log must be read.</summary>
    private Moment? _passed;

    /// <summary>The entries up to here may have been looked at while a node was away, and their rows have moved on since.</summary>
    private double _seenTo = routed.Table.Database.LogEnd;

    /// <summary>The position up to which all entries are discharged, or their rows were given to the slow path.</summary>
    public double Followed { get; private set; } = followed;

    private IDatabaseHandle Database => routed.Table.Database;

    private Layout Layout => routing.Layout;

    /// <summary>Goes back to where a node went away.</summary>
    public void Rewind(double position)
    {
        (_seenTo, Followed, _passed) = (Math.Max(_seenTo, Followed), Math.Min(Followed, position), null);
        _discharge.OnReturn();
    }

    /// <summary>Finds the next stretch that is due. The caller passes it once its rows are dealt with.</summary>
    public Stretch Next(IReadOnlySet<NodeName> present, KeeperNotes notes)
    {
        var positions = Database.Engine.Positions;
        if (_moments.Count < MostMoments && positions.Head != (_moments.LastOrDefault() ?? _passed)?.Head)
            _moments.Enqueue(new Moment(positions.Head, positions.Through));
        Pass(Followed);
        var gapTo = present.Select(routed.Deliveries.GapTo).DefaultIfEmpty().Max();
        if (Layout.IsScattered || _passed is not { } from || Math.Max(gapTo, Math.Max(notes.StrayAt, positions.UnorderedTo)) > Followed)
            return Read(present, gapTo);

        var through = Followed;
        foreach (var moment in _moments)
        {
            var duty = moment.Through.Where(origin => origin.Value > from.Through.GetValueOrDefault(origin.Key))
                .SelectMany(origin => present.Select(node => Judge(origin.Key, from.Through.GetValueOrDefault(origin.Key), origin.Value, node, present)))
                .DefaultIfEmpty().Max();
            if (duty == Duty.HandOver && through == Followed) return Read(present, gapTo);
            if (duty != Duty.None) return new Stretch([], through, duty == Duty.HandOver);
            (from, through) = (moment, moment.Head);
        }

        return new Stretch([], through, false);
    }

    public void Pass(double position)
    {
        Followed = Math.Max(Followed, position);
        while (_moments.TryPeek(out var moment) && moment.Head <= Followed) _passed = _moments.Dequeue();
    }

    /// <summary>Closes the gaps in what this node has delivered to a peer.</summary>
    public void Tell(NodeName peer, double placedTo)
    {
        var before = routed.Deliveries.To(peer);
        routed.Deliveries.Placed(peer, Layout.Id, placedTo);
        _discharge.OnPlaced(peer, before, routed.Deliveries.To(peer));
    }

    /// <param name="gapTo">Up to here no origin is waited for, because a peer is behind until this node has come so far.</param>
    private Stretch Read(IReadOnlySet<NodeName> present, double gapTo)
    {
        // Copies and rows that are taken move the head beyond the last entry, and only the store knows that none is on its way to the tail.
        var head = Database.Engine.Positions.Head;
        if (Followed >= head) return new Stretch([], Followed, false);
        var end = Database.LogEnd;
        var stretch = Followed < end ? Database.ReadLog(Followed, LogBytes) : Database.Engine.ReadLog(Followed, LogBytes);
        if (stretch.Transactions.IsEmpty) return new Stretch([], head, false);
        var (keys, through) = (new HashSet<RecordKey>(), Followed);
        using var view = Database.OpenView();
        if (routed.Table.In(view.Catalog) is not { } table) return new Stretch([], Followed, false);
        var lacking = new List<NodeName>();
        foreach (var entry in stretch.Transactions)
        {
            if (keys.Count >= HolderQuestion.MaxKeys) return new Stretch([.. keys], through, true);
            if (entry.Changes.Any(IsOfRow))
            {
                var (version, origin) = entry.Stamp;
                lacking.Clear();
                foreach (var node in present)
                {
                    var duty = Judge(origin, Math.BitDecrement(version), version, node, present);
                    if (duty == Duty.Wait && entry.Position > gapTo) return new Stretch([.. keys], through, false);
                    if (duty != Duty.None) lacking.Add(node);
                }

                foreach (var logged in entry.Changes)
                    if (IsOfRow(logged) && IsDoubtful(entry, logged.Change)) keys.Add(new RecordKey(logged.Change.Key.Span.ToArray()));
            }

            through = entry.Position;
        }

        return new Stretch([.. keys], stretch.ReadThrough, stretch.ReadThrough < end);

        bool IsOfRow(LoggedChange logged) => logged.Change.Table == table.Name && logged.Change.Kind != ChangeKind.Message;

        bool IsDoubtful(LoggedTransaction entry, in Change change)
        {
            var key = change.Key;
            if (!Layout.IsScattered)
                return lacking.Exists(node => Layout.Holds(node, key, null))
                    || ((entry.Stamp.Origin != routed.Self || double.IsNaN(entry.Previous)) && !Layout.Holds(routed.Self, key, null));
            if (lacking.Count > 0 || entry.Position <= _seenTo) return true;

            // The holders ask for a row that only passes here. A put may have a twin elsewhere, a delete may have missed one, and a write of
            // this node may have borrowed a row that has moved on since.
            return view.ReadRow(table, key) is { IsPassing: false } row && (change.Kind != ChangeKind.Patch || entry.Stamp.Origin == routed.Self
                || !row.Alive || MayMove(change) || !Layout.Holds(routed.Self, key, row));
        }
    }

    private bool MayMove(in Change patch) => patch.Value.Shape is { } shape && (shape.NamesHolders || (Layout.Rule.By is { } by && shape.IndexOf(by) >= 0));

    /// <summary>Judges the changes of an origin after one version and up to another. Its word is about those that it made under this layout.</summary>
    private Duty Judge(NodeName origin, double after, double version, NodeName holder, IReadOnlySet<NodeName> present)
    {
        if (holder == origin) return Duty.None;

        // An attached node has no stream to a holder behind its hub.
        if (origin == routed.Self && routed.Table.Roles is { IsAttached: true } roles && !roles.Hubs.Contains(holder)) return Duty.HandOver;
        var word = origin == routed.Self ? after >= routing.Since ? routed.Deliveries.To(holder) : null
            : routed.Reports.GetValueOrDefault(origin) is { } report && report.LayoutId == Layout.Id && after >= report.Since
                ? report.Delivered.GetValueOrDefault(holder)
                : (double?)null;
        return _discharge.Judge(origin, version, holder, word, origin == routed.Self || present.Contains(origin), routed.Table.Now);
    }

    /// <param name="Keys">The rows of the stretch that take the slow path.</param>
    internal readonly record struct Stretch(List<RecordKey> Keys, double Through, bool HasMore);

    private sealed record Moment(double Head, ImmutableDictionary<NodeName, double> Through);
}
