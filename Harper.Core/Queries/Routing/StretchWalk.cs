using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Sql.Sharing;
using Harper.Core.Values;

namespace Harper.Core.Routing;

/// <summary>Walks one stretch of this node's keys or index, to answer a <see cref="StretchQuestion"/>.</summary>
/// <param name="merged">The records of <see cref="StretchQuestion.Merged"/>.</param>
internal sealed class StretchWalk(IReadView view, TableDefinition table, Layout layout, NodeName self, StretchQuestion question, IRecordCursor? merged)
    : IDisposable
{
    /// <summary>A stretch ends after so many records, found or not, so that no question holds a thread for long.</summary>
    public const int MostLooked = 10_000;

    /// <summary>Up to so many rows, <see cref="Size"/> counts them all.</summary>
    public const int Sample = 1000;

    private const int MostBytes = 1 << 20;

    private readonly int _self = layout.IndexOf(self);
    private readonly int[] _holders = new int[layout.Nodes.Length];
    private readonly bool[] _isAsked = [.. Enumerable.Range(0, layout.Nodes.Length).Select(question.Among.Contains)];
    private readonly IRecordCursor _records = merged ?? Open(view, table, question);
    private readonly StatementRows? _statement = question.Statement is { } part ? new StatementRows(part) : null;
    private IndexPlace? _horizon;
    private Row? _row;
    private int _looked;

    private enum Finding
    {
        End,
        Passed,

        /// <summary>This node answers for the record.</summary>
        Sure,

        /// <summary>Another holder answers for the record, unless it has just moved.</summary>
        Spare,

        /// <summary>The record may be found once its rows are united.</summary>
        Doubtful,
    }

    public ScannedStretch Scan()
    {
        var (found, bytes, shapes) = (new List<ScannedRow>(), 0L, new ShapeCache(64));
        var (choice, spares) = (_statement?.Choice() ?? question.Best?.Choice(), new HashSet<RecordKey>());
        while (Next(isFull: found.Count >= question.Limit || bytes >= MostBytes) is var finding and not Finding.End)
        {
            var record = _records.Current;
            if (finding == Finding.Passed) continue;
            if (finding == Finding.Doubtful || choice?.TryAdd(record) != true) Keep(record, finding);
            else if (finding == Finding.Spare) spares.Add(new RecordKey(record.Key.Span.ToArray()));
        }

        if (choice is null) return new ScannedStretch(found, _horizon);
        foreach (var key in choice.Chosen)
        {
            _row = null;
            if (!view.TryRead(table, key, out var record)) continue;
            Keep(record, spares.Contains(key) ? Finding.Spare : bytes < 4 * MostBytes ? Finding.Sure : Finding.Doubtful);
        }

        found.Sort((left, right) => question.Walk.Compare(left.Place, right.Place));
        return new ScannedStretch(found, _horizon);

        void Keep(in VisibleRecord record, Finding finding)
        {
            if (question.PlaceOf(record) is not { } place) return;
            var row = finding == Finding.Sure ? _row ?? view.ReadRow(table, place.Key) : null;
            if (row is { Adds.IsEmpty: true } && question.Needs is { } needs)
                row = row with
                {
                    Value = RecordBuilder.Only(row.Value, needs.Contains, shapes),
                    Patched = row.Patched.RemoveAll(each => !needs.Contains(each.Name))
                };
            found.Add(new ScannedRow(place, row) { IsSpare = finding == Finding.Spare });
            bytes += place.Key.Length + place.Value.Length + (row?.Value.Values.Length ?? 0);
        }
    }

    /// <summary>Null: some record cannot be added up here, so the asker must read the records.</summary>
    public TalliedStretch? Tally()
    {
        var (count, groups) = (0, question.Statement is { } part ? new PartialGroups(part) : null);
        while (Next(isFull: groups?.Bytes >= MostBytes) is var finding and not Finding.End)
        {
            if (finding is Finding.Passed or Finding.Spare) continue;
            if (finding == Finding.Doubtful || (groups is not null && !_statement!.TryAdd(_records.Current, groups))) return null;
            count++;
        }

        return new TalliedStretch(count, groups?.Write() ?? default, _horizon);
    }

    /// <summary>This node's part of the table's records: half of each that has two copies. In a larger table the first rows stand for all.</summary>
    /// <param name="rows">The running count of this node.</param>
    public TalliedStretch Size(long rows)
    {
        var share = 0d;
        for (; _records.MoveNext(); _looked++)
        {
            if (_looked == Sample) return new TalliedStretch(rows * share / Sample, default, null);
            var record = _records.Current;
            var count = layout.HoldersOf(record.Key, layout.IsScattered ? view.ReadRow(table, record.Key) : null, _holders);
            if (!_holders.AsSpan(0, count).Contains(_self)) continue;
            share += 1d / _holders.Take(count).Count(holder => _isAsked[holder]);
        }

        return new TalliedStretch(share, default, null);
    }

    public void Dispose() => _records.Dispose();

    private static IRecordCursor Open(IReadView view, TableDefinition table, StretchQuestion question)
    {
        var (attribute, range, descending) = question.Walk;
        if (!question.IsByKey)
            return table.Find(attribute) is { Indexed: true } indexed
                ? view.ScanIndex(table, indexed, range, descending) : new Unindexed(view, table, question);
        if (range.After is { } after) range = descending
            ? range with { To = after.Key.Bytes, ToInclusive = false } : range with { From = after.Key.Bytes, FromInclusive = false };
        return new Listed(view, table, Search.SearchCursor.Open(view, new(table, new Search.AccessPath.KeyScan(range), null, descending, [])));
    }

    private Finding Next(bool isFull)
    {
        isFull |= Threshold.RowsOfHolder.IsReached(_looked, MostLooked);
        if (isFull && (_horizon = question.PlaceOf(_records.Current)) is not null) return Finding.End;
        if (!_records.MoveNext()) return Finding.End;
        (_row, _looked) = (null, _looked + 1);
        var record = _records.Current;
        var isCalm = !question.Among.IsEmpty;
        if (isCalm && !layout.IsScattered) return Sender(layout.HoldersOf(record.Key, null, _holders)) == _self ? Test(record) : Finding.Passed;

        var row = _row = view.ReadRow(table, new RecordKey(record.Key.Span.ToArray()))!;
        var count = layout.HoldersOf(record.Key, row, _holders);
        var isHolder = _holders.AsSpan(0, count).Contains(_self);

        // Such a row lacks values that another node has, so it cannot be tested here.
        var isWhole = PartialRow.IsWhole(row.Value);
        if (!row.Alive || (isHolder && !isWhole)) return Finding.Doubtful;
        if (isCalm && isHolder) return Test(record) is var tested && tested == Finding.Sure && Sender(count) != _self ? Finding.Spare : tested;
        return (isWhole ? Test(record) == Finding.Passed : isCalm || question.Sieve?.Passes(record.Record) == false) ? Finding.Passed : Finding.Doubtful;
    }

    private Finding Test(in VisibleRecord record) => !PartialRow.IsWhole(record.Record) ? Finding.Doubtful
        : question.Sieve?.Passes(record.Record) == false || _statement?.Passes(record) == false ? Finding.Passed : Finding.Sure;

    private int Sender(int count)
    {
        var holders = _holders.AsSpan(0, count);
        if (holders.Contains(question.Among[0])) return question.Among[0];
        foreach (var holder in holders)
            if (_isAsked[holder]) return holder;
        return -2;
    }

    /// <summary>The first key of a range is read by itself, which shows a passing row too. Scans leave those to their asker.</summary>
    private sealed class Listed(IReadView view, TableDefinition table, IRecordCursor records) : IRecordCursor
    {
        private bool _hasBegun;

        public VisibleRecord Current => records.Current;

        public bool MoveNext()
        {
            if (_hasBegun) return records.MoveNext();
            _hasBegun = true;
            return records.MoveNext() && (view.ReadRow(table, records.Current.Key) is { IsPassing: false } || records.MoveNext());
        }

        public void Dispose() => records.Dispose();
    }

    /// <summary>The order of an index that this node has yet to hear of.</summary>
    private sealed class Unindexed : IRecordCursor
    {
        private readonly Func<RecordKey, VisibleRecord> _read;
        private readonly Queue<IndexPlace> _places;

        public Unindexed(IReadView view, TableDefinition table, StretchQuestion question)
        {
            var places = new SortedSet<IndexPlace>(question.Walk);
            using var records = view.Scan(table);
            while (records.MoveNext())
            {
                if (question.PlaceOf(records.Current) is { } place && question.IsAhead(place) && places.Add(place) && places.Count > MostLooked + 1)
                    places.Remove(places.Max);
            }

            (_places, _read) = (new(places), key => view.TryRead(table, key, out var record) ? record : default);
        }

        public VisibleRecord Current { get; private set; }

        public bool MoveNext()
        {
            if (!_places.TryDequeue(out var place)) return false;
            Current = _read(place.Key);
            return true;
        }

        public void Dispose()
        {
        }
    }
}
