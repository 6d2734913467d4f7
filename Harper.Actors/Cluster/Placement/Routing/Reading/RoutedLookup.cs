using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Actors.Residency;
using Harper.Actors.Routing.Keeping;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Routing;

/// <summary>The default is an ordinary read.</summary>
internal readonly record struct LookupOptions
{
    /// <summary>This node's own rows are not read, because the caller unites them itself. The node still counts as having answered.</summary>
    public bool OthersOnly { get; init; }

    /// <summary>Every node that may have a row is asked, even where one would do.</summary>
    public bool AsksAll { get; init; }

    /// <summary>So are the members that hold nothing of a key, since a write of theirs may still be a passing row.</summary>
    public bool AsksWriters { get; init; }

    /// <summary>Members that have just answered the caller. They are asked although they may count as away until the next poll.</summary>
    public IReadOnlySet<NodeName>? Reachable { get; init; }

    /// <summary>How long a node may be silent. If it is given, nodes that are away are not asked, and none is asked twice.</summary>
    public TimeSpan? Patience { get; init; }

    /// <summary>This node's own rows are taken from this view, as long as no row can have come since it was opened.</summary>
    public IReadView? Own { get; init; }

    /// <summary>Hears the bytes of each answer, on any thread, and may end the lookup by an exception.</summary>
    public Action<int>? Takes { get; init; }

    /// <summary>The versions that the caller's session has written or seen.</summary>
    public ImmutableDictionary<NodeName, double>? AtLeast { get; init; }
}

/// <summary>The rows of some keys of a routed table, in the order of the keys.</summary>
internal sealed class FoundRows(int count)
{
    private readonly Row?[] _rows = new Row?[count];

    /// <summary>Why some key is not known; null: all are.</summary>
    public OperationError? Failure { get; set; }

    public bool[] Known { get; } = new bool[count];

    /// <summary>The keys of a write whose rows only a restored replica has, while another replica does not answer. They may have been deleted.</summary>
    public HashSet<int>? Unverified { get; set; }

    public Dictionary<NodeName, RoutedHeader> Headers { get; } = [];

    /// <summary>What the nodes that answered have, united; null: none has a row. It may be deleted or expired.</summary>
    public Row? this[int index]
    {
        get => _rows[index];
        set => _rows[index] = value;
    }

    /// <summary>False: a node that has not answered may have more of the row.</summary>
    public bool IsKnown(int index) => Known[index];

    public bool Answered(NodeName node) => Headers.ContainsKey(node);
}

/// <summary>
/// Reads rows of a routed table by key. One holder that is up to date answers for a key. Without one, the rows of all that may have it are united.
/// </summary>
internal sealed class RoutedLookup
{
    private readonly RoutedTable _routed;
    private readonly TableDefinition _table;
    private readonly IReadOnlyList<RecordKey> _keys;
    private readonly LookupOptions _options;
    private readonly CancellationToken _cancellation;
    private readonly FoundRows _found;
    private readonly Layout _layout;
    private readonly Dictionary<NodeName, string> _failures = [];

    /// <summary>Each key has its holders by the key alone, and they have their shares.</summary>
    private readonly bool _isSteady;

    private RoutedHeader _own;

    /// <summary>
    /// For each silent node: the keys that became known without it. If it is asked again for the sake of other keys, it is asked for these too,
    /// because it then counts as having answered for all. Null: no key became known so.
    /// </summary>
    private Dictionary<NodeName, List<int>>? _missed;

    /// <summary>The whole rows of the nodes that were restored, by the index of their key. They may have been deleted since (rule 47).</summary>
    private Dictionary<int, Row>? _restored;

    /// <summary>Some key was not known only because its nodes lack what the session has seen.</summary>
    private bool _isLate;

    /// <summary>Some key will be known once its holders have caught up.</summary>
    private bool _comesSoon;

    /// <summary>The nodes that answered are not known to have some key.</summary>
    private bool _isIncomplete;

    private RoutedLookup(RoutedTable routed, TableDefinition table, IReadOnlyList<RecordKey> keys, LookupOptions options, CancellationToken cancellation)
    {
        (_routed, _table, _keys, _options, _cancellation, _found) = (routed, table, keys, options, cancellation, new FoundRows(keys.Count));
        (_layout, _own) = (routed.Layout, RoutedReads.OwnHeader(routed, options.AtLeast));
        _found.Headers[routed.Self] = _own;
        _isSteady = _own.IsProven && _own.LayoutId == _layout.Id && !_layout.IsScattered;
    }

    /// <summary>Silent nodes are no exception here: <see cref="FoundRows.Failure"/> names them.</summary>
    /// <exception cref="OperationError">404: the table was dropped.</exception>
    public static async ValueTask<FoundRows> FindAsync(SpreadTable table, IReadOnlyList<RecordKey> keys, LookupOptions options, CancellationToken cancellation)
    {
        // The caller's view is from before the pause, so later attempts open their own.
        for (var since = table.Now; ; options = options with { Own = null })
        {
            var lookup = new RoutedLookup(table.Routed, table.Definition ?? throw RoutedReads.Dropped(table), keys, options, cancellation);
            await lookup.RunAsync().ConfigureAwait(false);
            var (found, mayWait) = (lookup._found, lookup._isIncomplete && (options.Patience is null || options.OthersOnly));
            if (!mayWait || !await TransientStates.PauseAsync(
                table.Routed, lookup._layout, found.Headers.Values, lookup._failures, since, options.Patience, cancellation).ConfigureAwait(false))
                return found;
        }
    }

    /// <summary>Whether this node's row of a key, or its having none, is the answer.</summary>
    /// <param name="table">As the view has it from which the row was read.</param>
    public static bool IsHere(RoutedTable routed, TableDefinition table, RecordKey key, Row? row, ImmutableDictionary<NodeName, double>? atLeast) =>
        table.Routing is { Relied: [var layout] } && RoutedReads.IsCalm(RoutedReads.OwnHeader(routed, atLeast), layout)
        && IsHeld(routed, table, layout, key, row, atLeast) && (row is not null || routed.Parted is null);

    private static bool IsHeld(
        RoutedTable routed, TableDefinition table, Layout layout, RecordKey key, Row? row, ImmutableDictionary<NodeName, double>? atLeast)
    {
        if (!IsWhole(row) || !layout.Holds(routed.Self, key, row)) return false;
        if (!layout.IsScattered) return true;

        // The old holder of a strict record is not told at once that it has moved, nor is any holder of a write beyond a cut.
        // So for a session it cannot answer alone.
        if (row is not { Alive: true, IsPassing: false } || (atLeast is { Count: > 0 } && (layout.IsStrict || !routed.Reunion.IsOver))) return false;

        // A patch that has moved the record here may have met an older form of it.
        return ((row.Patched.IsEmpty && row.Adds.IsEmpty) || !routed.Keeper.IsMoving(table)) && !routed.Keeper.MayHaveFormerRows(table);
    }

    private static bool IsWhole(Row? row) => row is not { Exists: true } || PartialRow.IsWhole(row.Value);

    private async ValueTask RunAsync()
    {
        var started = _routed.Table.Now;
        var open = new List<int>(_keys.Count);
        for (var i = 0; i < _keys.Count; i++) open.Add(i);
        ReadOwn(open, _options.Own);
        if (!_options.AsksAll && RoutedReads.IsCalm(_own, _layout))
            open.RemoveAll(i => _found.Known[i] = IsHeld(_routed, _table, _layout, _keys[i], _found[i], _options.AtLeast));
        var patience = _options.Patience ?? RowBorrowing.Patience;
        if (open.Count > 0 && _isSteady && !_options.AsksAll) await AskFirstHoldersAsync(open, patience).ConfigureAwait(false);
        if (open.Count > 0) await AskAllAsync(open, started, patience, isPatient: false).ConfigureAwait(false);
        if (open.Count > 0 && _options.Patience is null) await AskAllAsync(open, started, RoutedReads.LongPatience, isPatient: true).ConfigureAwait(false);
        while (_comesSoon && _options.Patience is null && await RoutedReads.AwaitsHoldersAsync(_routed, started, _cancellation).ConfigureAwait(false))
        {
            _found.Headers[_routed.Self] = _own = RoutedReads.OwnHeader(_routed, _options.AtLeast);
            ReadOwn(open, null);
            await AskAllAsync(open, started, RoutedReads.LongPatience, isPatient: true).ConfigureAwait(false);
        }

        _isIncomplete = open.Count > 0 && !_isLate;
        if (open.Count > 0) _found.Failure = _isLate ? RoutedReads.Late(_found.Headers.Values) : RoutedReads.Incomplete(_routed, _failures);
        if (_options is not { OthersOnly: false, AsksAll: false } || _routed.Parted is not { } parted) return;
        for (var i = 0; i < _keys.Count; i++)
            if (_found[i] is null) (_found.Known[i], _found.Failure) = (false, parted);
    }

    private void ReadOwn(List<int> indexes, IReadView? own)
    {
        if (_options.OthersOnly) return;
        var given = _isSteady && own is not null && _routed.Table.In(own.Catalog)?.Routing is { Relied: [var relied] } && relied.Id == _layout.Id;
        using var opened = given ? null : _routed.Table.Database.OpenView();
        var view = opened ?? own!;
        if (_routed.Table.In(view.Catalog) is not { } table) throw RoutedReads.Dropped(_routed.Table);
        foreach (var i in indexes)
            if (view.ReadRow(table, _keys[i]) is { IsGoneHere: false } row) Unite(i, row, _own);
    }

    private async Task AskFirstHoldersAsync(List<int> open, TimeSpan patience)
    {
        var nodes = _layout.Nodes;
        var (holders, shares) = (new int[nodes.Length], new List<int>?[nodes.Length]);
        var mayAsk = nodes.Select(node => node.Name != _routed.Self && _routed.IsPresent(node.Name)).ToArray();
        foreach (var i in open)
        {
            foreach (var holder in holders.AsSpan(0, _layout.HoldersOf(_keys[i], null, holders)))
            {
                if (!mayAsk[holder]) continue;
                (shares[holder] ??= []).Add(i);
                break;
            }
        }

        var asked = new List<(NodeName Node, List<int> Share)>();
        for (var node = 0; node < shares.Length; node++)
            if (shares[node] is { } share) asked.Add((nodes[node].Name, share));
        foreach (var (header, share) in await AskAsync(asked, patience).ConfigureAwait(false))
        {
            if (!RoutedReads.IsCalm(header, _layout)) continue;
            foreach (var i in share) _found.Known[i] = IsWhole(_found[i]);
        }

        open.RemoveAll(i => _found.Known[i]);
    }

    /// <param name="isPatient">Nodes that seem to be away are asked too, and those that hold nothing of the key as this node sees it.</param>
    private async Task AskAllAsync(List<int> open, double started, TimeSpan patience, bool isPatient)
    {
        var (members, isNarrow) = (_routed.Members, _isSteady && !isPatient && !_options.AsksWriters);
        var asked = members.Where(node => node != _routed.Self && (isPatient || (MayAnswer(node) && !_failures.ContainsKey(node))))
            .Select(node => (Node: node, Share: isNarrow ? open.FindAll(i => _layout.Holds(node, _keys[i], null)) : WithMissed(open, node)))
            .Where(each => each.Share.Count > 0).ToList();
        var answers = await AskAsync(asked, patience).ConfigureAwait(false);

        // A row that moves while the nodes are asked may be in no answer. Its new holder has it by the second round.
        if (answers.Exists(answer => answer.Header.QuietMs <= _routed.Table.Now - started))
        {
            ReadOwn(open, _options.Own);
            answers = await AskAsync(answers.ConvertAll(answer => (answer.Header.Node, answer.Share)), patience).ConfigureAwait(false);
        }

        // A node that was silent may bring a newer form of a known row, and only a part of that.
        foreach (var (header, _) in answers)
            if (_missed is not null && _missed.Remove(header.Node, out var missed)) open.AddRange([.. missed.Where(i => !IsWhole(_found[i])).Except(open)]);

        List<RoutedHeader> all = [_own, .. answers.Select(answer => answer.Header)];
        var ofTable = _layout.IsScattered ? Judge(all, headers => Completeness.OfTable(headers, headers.Count == members.Length), members.Length) : default;
        (_isLate, _comesSoon) = (false, false);
        foreach (var i in open)
        {
            var headers = isNarrow ? all.FindAll(header => header.Node == _routed.Self || _layout.Holds(header.Node, _keys[i], null)) : all;
            var (isComplete, isFresh) = _layout.IsScattered ? ofTable
                : Judge(headers, some => Completeness.OfKey(_keys[i], some, some.Count == members.Length), members.Length);
            if (!TryUniteRestored(i, headers)) continue;
            _found.Known[i] = IsWhole(_found[i]) && (isFresh || IsVouched(i, headers));
            if (_found.Known[i]) continue;
            _isLate |= isComplete && !isFresh;

            // A write does not wait, because any holder of the record is enough for it.
            _comesSoon |= _isLate || (!_options.OthersOnly && IsVouched(i, headers.ConvertAll(header => header with { IsBehind = false })));
        }

        if (!isNarrow && all.Count < members.Length) NoteMissed(open, members.Except(all.Select(header => header.Node)));
        open.RemoveAll(i => _found.Known[i]);
    }

    private List<int> WithMissed(List<int> open, NodeName node) => _missed?.GetValueOrDefault(node) is { } missed ? [.. open.Union(missed)] : [.. open];

    private void NoteMissed(List<int> asked, IEnumerable<NodeName> silent)
    {
        var known = asked.FindAll(i => _found.Known[i]);

        // Once all keys are known, nobody is asked again.
        if (known.Count == 0 || known.Count == asked.Count) return;
        _missed ??= [];
        foreach (var node in silent) _missed[node] = WithMissed(known, node);
    }

    private bool MayAnswer(NodeName node) => _routed.IsPresent(node) || _options.Reachable?.Contains(node) == true
        || (_layout.IsScattered && _routed.Reunion.IsCrossedBy(_options.AtLeast, node));

    /// <summary>A version that a session has seen is on the nodes that have reached it, and else on its origin.</summary>
    private (bool IsComplete, bool IsFresh) Judge(List<RoutedHeader> headers, Func<List<RoutedHeader>, bool> isComplete, int members) =>
        !isComplete(headers) ? default
        : (true, _options.AtLeast is not { Count: > 0 } || headers.Count == members || RoutedReads.AreFresh(headers, isComplete));

    /// <summary>A record that was found with its holder is an answer, though other places are silent.</summary>
    private bool IsVouched(int index, List<RoutedHeader> headers) => _layout.IsScattered && _found[index] is { Alive: true } row
        && headers.Exists(header => RoutedReads.IsCalm(header with { IsReturning = false }, _layout) && _layout.Holds(header.Node, _keys[index], row));

    private async Task<List<(RoutedHeader Header, List<int> Share)>> AskAsync(List<(NodeName Node, List<int> Share)> asked, TimeSpan patience)
    {
        var asking = asked.ConvertAll(each => AskAsync(each.Node, each.Share, patience));
        var (results, answers) = (await Task.WhenAll(asking).ConfigureAwait(false), new List<(RoutedHeader, List<int>)>(asked.Count));
        for (var i = 0; i < results.Length; i++)
        {
            var ((node, share), (header, rows, failure)) = (asked[i], results[i]);
            foreach (var (index, row) in rows) Unite(index, row, header);
            if (header is null)
            {
                _failures[node] = failure!;
                _found.Headers.Remove(node);
                continue;
            }

            _failures.Remove(node);
            answers.Add((_found.Headers[node] = header, share));
        }

        return answers;
    }

    private async Task<(RoutedHeader? Header, List<(int Index, Row Row)> Rows, string? Failure)> AskAsync(NodeName node, List<int> share, TimeSpan patience)
    {
        var (rows, header) = (new List<(int, Row)>(), default(RoutedHeader));
        for (var done = 0; done < share.Count;)
        {
            var count = Math.Min(share.Count - done, RowsByKey.MostKeys);
            var question = RowsByKey.Question(_keys, CollectionsMarshal.AsSpan(share).Slice(done, count));
            var (answer, failure) = await _routed.AskAsync(node, ReadAnswers.Rows, question, patience, _cancellation, _options.AtLeast, _layout)
                .ConfigureAwait(false);
            if (answer is null) return (null, rows, failure);
            _options.Takes?.Invoke(answer.Body.Length);
            try
            {
                done += RowsByKey.Read(answer.Body, CollectionsMarshal.AsSpan(share).Slice(done, count), rows);
            }
            catch (Exception malformed) when (malformed is InvalidDataException or ValueFormatException)
            {
                return (null, rows, malformed.Message);
            }

            // The node answers for all its keys only as surely as in its worst answer.
            if (header is null || RoutedReads.IsCalm(header, _layout)) header = answer.Header;
            header = header with { QuietMs = Math.Min(header.QuietMs, answer.Header.QuietMs) };
        }

        return (header, rows, null);
    }

    /// <summary>Adds the old values of restored nodes if no other node can answer. False: a write would store them for good, so the key stays unknown.</summary>
    private bool TryUniteRestored(int index, List<RoutedHeader> headers)
    {
        _found.Unverified?.Remove(index);
        if (_restored?.GetValueOrDefault(index) is not { } old || CanDoWithoutRestored(_keys[index], headers)) return true;
        var hasBase = _found[index] is { } row && row.Base != default;
        if (_options.OthersOnly && !hasBase && _routed.Members.Any(node => MayHold(node, _keys[index], old) && !_found.Answered(node)))
        {
            (_found.Unverified ??= []).Add(index);
            return false;
        }

        Unite(index, old);
        return true;
    }

    private bool MayHold(NodeName node, RecordKey key, Row row) =>
        _layout.Holds(node, key, row) || _found.Headers.Values.Any(header => header.Relied.Any(layout => layout.Holds(node, key, row)));

    private bool CanDoWithoutRestored(RecordKey key, List<RoutedHeader> headers)
    {
        var intact = headers.FindAll(header => !DeletedRows.MayBeOn(header));
        return _layout.IsScattered ? Completeness.OfTable(intact, areAll: false) : Completeness.OfKey(key, intact, areAll: false);
    }

    /// <summary>Sets the old values of a restored node aside.</summary>
    private void Unite(int index, Row row, RoutedHeader? from)
    {
        if (from is null || !DeletedRows.MayBeOn(from))
        {
            Unite(index, row);
            return;
        }

        var expiry = ExpiryRule.Of(_table);
        var recent = DeletedRows.RecentPartOf(row, _routed.Table.Now, expiry);
        if (recent is not null) Unite(index, recent);
        if (!ReferenceEquals(recent, row)) (_restored ??= [])[index] = RowUnion.Of(_restored.GetValueOrDefault(index), row, expiry);
    }

    private void Unite(int index, Row row) => _found[index] = _found[index] is { } known ? RowUnion.Of(known, row, ExpiryRule.Of(_table)) : row;
}
