using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Search;

namespace Harper.Actors.Routing;

/// <summary>
/// One scan of the keys or of an index of a routed table: it merges the stretches of the nodes. While the table is calm, each record comes once, from one of
/// its holders. Otherwise every node names all that it has, and the records are read by their keys. A scan is complete, or it fails.
/// </summary>
/// <param name="condition">All that the reader keeps match it.</param>
/// <param name="moved">Null: no record can move within the search.</param>
internal sealed class RoutedScan(RoutedReader reader, StretchQuestion question, SearchCondition? condition, MovedRecords? moved = null)
{
    private const int FewestAsked = 16;

    private readonly RoutedTable _routed = reader.Routed;
    private readonly Dictionary<NodeName, string> _failures = [];
    private readonly List<Source> _sources = [];
    private readonly MergedScan? _merged = question.Merged;
    private Layout _layout = reader.Routed.Layout;
    private SoughtPlace? _place;
    private ImmutableArray<int> _among = [];
    private List<NodeName> _asked = [];
    private Queue<ScannedRow> _passing = [];

    /// <summary>The layout from before the first of the failures, which outlast a restart of the scan.</summary>
    private Layout _failedUnder = reader.Routed.Layout;

    /// <summary>Up to here the scan has given its records.</summary>
    private IndexPlace? _after;

    /// <summary>Since when the holders lack what the session has seen; null: they do not.</summary>
    private double? _lateSince;

    /// <summary>Since when the nodes that answer are not known to have every record; null: they are.</summary>
    private double? _incompleteSince;

    private bool _mayBeCalm = true, _mayBeNarrow = true, _isPatient;

    /// <summary>Asks once. It may find nothing though records follow.</summary>
    public async Task<(List<VisibleRecord> Records, bool AreLast)> NextAsync(int wanted, CancellationToken cancellation)
    {
        do
        {
            if (_sources.Count == 0) Begin();
            if (_among.IsEmpty && _merged is { NeedsCalm: true, Obstacle: ScanObstacle.None }) _merged.Obstacle = ScanObstacle.Unsettled;
            if (_merged is { Obstacle: not ScanObstacle.None }) return ([], true);
        }
        while (!await FillAsync(wanted, cancellation).ConfigureAwait(false));

        var taken = Take(wanted, out var areLast);
        if (taken is [var first, ..] && _merged?.BreaksOrder(first.Place) == true)
        {
            _merged.Obstacle = ScanObstacle.OddRecord;
            return ([], true);
        }

        var found = await RecordsOfAsync(taken, cancellation).ConfigureAwait(false);
        if (found.Count > 0) _merged?.Reached = taken.TakeLast(1).Select(each => each.Place).Append(found[^1].Place).Max(question.Walk);
        return question.IsByKey && moved is not null
            ? ([.. found.Select(each => moved.BesideIndex(each.Record)).OfType<VisibleRecord>()], areLast) : (found.ConvertAll(each => each.Record), areLast);
    }

    private async Task<List<PlacedRecord>> RecordsOfAsync(List<ScannedRow> taken, CancellationToken cancellation)
    {
        List<RecordKey> doubtful = [.. taken.Where(each => each.Row is null).Select(each => each.Place.Key)];
        var (united, next) = (doubtful.Count == 0 ? null : await reader.FindAsync(doubtful, own: null, cancellation).ConfigureAwait(false), 0);
        var (found, strays) = (new List<PlacedRecord>(taken.Count), new List<PlacedRecord>());
        foreach (var (place, row) in taken)
        {
            // The united record may stand at another place of the index than a node's own row.
            if (reader.See(place.Key, row ?? united![next++]) is { } record)
                (row is not null || question.PlaceOf(record) == place ? found : strays).Add(new PlacedRecord(place, record));
        }

        if (moved is not null && question.IsByKey) await moved.FollowAsync(reader.ReadAsync, cancellation).ConfigureAwait(false);
        if (moved is null || question.IsByKey) return found;
        var late = await moved.LateAsync(strays, _after, reader.ReadAsync, cancellation).ConfigureAwait(false);
        return (late.Count == 0 ? found : [.. found.Concat(late).OrderBy(each => each.Place, question.Walk)]).FindAll(moved.Give);
    }

    private void Begin()
    {
        var senders = _after is null || _among.IsEmpty ? [] : _asked;
        (_layout, _among, _passing) = (_routed.Layout, [], []);
        if (_failures.Count == 0) _failedUnder = _layout;
        _place = _mayBeNarrow && _routed.IsProven ? SoughtPlace.Of(_layout, reader.Table, condition, _routed.Steering.ListHolders) : null;
        var asked = _asked = reader.NodesToAsk(_place, node => !_failures.ContainsKey(node) && (_isPatient || _routed.IsPresent(node)));
        if (!question.IsByKey && !senders.TrueForAll(asked.Contains)) moved?.Earlier.RefuseIfChanging();
        _sources.AddRange(asked.Select(node => new Source(node)));

        // The old holder of a strict record is not told at once that it has moved, so for a session it cannot answer alone.
        _mayBeCalm &= _layout is not { IsStrict: true, IsScattered: true } || reader.AtLeast is not { Count: > 0 };
        if (_mayBeCalm && RoutedReads.IsCalm(RoutedReads.OwnHeader(_routed, reader.AtLeast), _layout)) _among = RoutedReader.Among(_layout, asked);
        if (_among.IsEmpty) _passing = reader.PassingPlaces(question.After(_after));
    }

    /// <summary>False: the scan must go on in another way.</summary>
    private async Task<bool> FillAsync(int wanted, CancellationToken cancellation)
    {
        var limit = Math.Min(Math.Max(FewestAsked, 2 * wanted / _sources.Count), wanted);
        var asked = _sources.FindAll(source => !source.HasEnded && source.Rows.Count <= limit / 2);
        if (asked.Count == 0) return true;
        var oldest = _sources.Min(source => source.AskedAt ?? _routed.Table.Now);
        if (!await AskAsync(asked, limit, isAgain: false, cancellation).ConfigureAwait(false)) return Restart();

        // A row that moves between the answers of two nodes may be in neither. Its new holder has it by the second round.
        var mayMove = _among.IsEmpty || _layout.IsScattered;
        if (mayMove && asked.Exists(source => source.Header!.QuietMs <= _routed.Table.Now - oldest)
            && !await AskAsync(_sources, limit, isAgain: true, cancellation).ConfigureAwait(false)) return Restart();

        var headers = _sources.ConvertAll(source => source.Header!);
        var isComplete = IsComplete(headers);
        if (isComplete && (reader.AtLeast is not { Count: > 0 } || RoutedReads.AreFresh(headers, IsComplete)))
        {
            (_lateSince, _incompleteSince) = (null, null);
            return true;
        }

        if (_place is not null && !headers.TrueForAll(IsProven)) _mayBeNarrow = false;
        else if (!_isPatient)
        {
            _isPatient = true;
            _failures.Clear();
        }
        else if (!isComplete)
        {
            var since = _incompleteSince ??= oldest;
            if (!await TransientStates.PauseAsync(_routed, _failedUnder, headers, _failures, since, null, cancellation).ConfigureAwait(false))
                throw RoutedReads.Incomplete(_routed, _failures);
            _failures.Clear();
        }
        else if (!await RoutedReads.AwaitsHoldersAsync(_routed, _lateSince ??= oldest, cancellation).ConfigureAwait(false))
            throw RoutedReads.Late(headers);

        return Restart();
    }

    private bool IsProven(RoutedHeader header) => header.IsProven && header.LayoutId == _layout.Id;

    private bool IsComplete(List<RoutedHeader> headers) => (_place is not null && _place.IsCoveredBy(headers.Where(IsProven).Select(header => header.Node)))
        || Completeness.OfTable(headers, _routed.Members.All(node => headers.Exists(header => header.Node == node)));

    private bool Restart()
    {
        _sources.Clear();
        return false;
    }

    /// <param name="isAgain">The nodes are asked from where the scan stands, and what they have said before is kept too.</param>
    private async Task<bool> AskAsync(List<Source> sources, int limit, bool isAgain, CancellationToken cancellation)
    {
        var (now, patience) = (_routed.Table.Now, _isPatient ? RoutedReads.LongPatience : RowBorrowing.Patience);
        var answers = await Task.WhenAll(sources.Select(source => reader.AskAsync(
            source.Node, ReadAnswers.Stretch, question.After(isAgain ? _after : source.Horizon ?? _after) with { Limit = limit, Among = _among }, _layout,
            ScannedStretch.Read, patience, moved?.Earlier, cancellation))).ConfigureAwait(false);
        var (goesOn, hadSieve) = (true, question.Sieve is not null);
        foreach (var (source, (header, stretch, failure)) in sources.Zip(answers))
        {
            if (_merged is not null && LacksIndex(header, stretch, failure)) _merged.Obstacle = ScanObstacle.NoIndex;
            else if (hadSieve && Says(failure, Sieve.Unknown)) LeaveTestsToReader();
            else if (header is null) _failures[source.Node] = source.Node == _routed.Self ? throw new Core.Operations.OperationError(502, failure!) : failure!;
            else if (stretch is null || (!_among.IsEmpty && !RoutedReads.IsCalm(header, _layout))) _mayBeCalm = false;
            else
            {
                source.Take(stretch, isAgain, question.Walk);
                (source.Header, source.AskedAt) = (header, now);
                continue;
            }

            goesOn = false;
        }

        return goesOn;
    }

    /// <summary>A holder of an earlier version cannot test words. Then no holder may choose a page, since it would choose among all its records.</summary>
    private void LeaveTestsToReader() => question = question with { Sieve = null, Best = null, Statement = null };

    /// <summary>A hub that passes a question on puts its name before the failure.</summary>
    private static bool Says(string? failure, string reason) => failure?.EndsWith(reason, StringComparison.Ordinal) == true;

    /// <summary>An empty answer may also mean that records move there, so a scan that can do without calm tries that first.</summary>
    private bool LacksIndex(RoutedHeader? header, ScannedStretch? stretch, string? failure) => header is null
        ? Says(failure, HolderAnswers.UnknownTopic) || Says(failure, MergedScan.Unknown)
        : stretch is null && (_among.IsEmpty || (_merged!.NeedsCalm && RoutedReads.IsCalm(header, _layout)));

    /// <summary>The next places up to which every node has looked.</summary>
    private List<ScannedRow> Take(int wanted, out bool areLast)
    {
        var (walk, taken) = (question.Walk, new List<ScannedRow>());
        var open = _sources.Where(source => !source.HasEnded).Select(source => source.Horizon!.Value).ToList();
        IndexPlace? horizon = open.Count == 0 ? null : open.Min(walk);
        List<Queue<ScannedRow>> queues = [_passing, .. _sources.Select(source => source.Rows)];
        while (queues.Where(queue => queue.Count > 0).MinBy(queue => queue.Peek().Place, walk) is { } first && first.Peek().Place is var place
            && (horizon is null || walk.Compare(place, horizon.Value) <= 0))
        {
            if (taken.Count > 0 && taken[^1].Place == place) taken[^1] = taken[^1].With(first.Dequeue());
            else if (taken.Count < wanted) taken.Add(first.Dequeue());
            else
            {
                (_after, areLast) = (taken[^1].Place, false);
                return taken;
            }
        }

        (_after, areLast) = (horizon, horizon is null);
        return taken;
    }

    /// <summary>What one node has said, and the reader has not taken yet.</summary>
    private sealed class Source(NodeName node)
    {
        public NodeName Node => node;

        public Queue<ScannedRow> Rows { get; private set; } = [];

        public IndexPlace? Horizon { get; private set; }

        public bool HasEnded { get; private set; }

        public RoutedHeader? Header { get; set; }

        public double? AskedAt { get; set; }

        public void Take(ScannedStretch stretch, bool isAgain, IndexWalk walk)
        {
            var isNearer = stretch.Horizon is { } place && (HasEnded || walk.Compare(place, Horizon ?? place) <= 0);
            if (!isAgain || isNearer) (Horizon, HasEnded) = (stretch.Horizon, stretch.Horizon is null);
            if (!isAgain)
            {
                stretch.Rows.ForEach(Rows.Enqueue);
                return;
            }

            var both = stretch.Rows.Concat(Rows).Where(row => Horizon is not { } horizon || walk.Compare(row.Place, horizon) <= 0);
            Rows = new(both.DistinctBy(row => row.Place).OrderBy(row => row.Place, walk));
        }
    }
}
