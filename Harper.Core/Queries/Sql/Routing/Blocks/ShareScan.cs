using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// One scan of a routed table in blocks, in the order of its keys (ADR 39). It has given every row up to the key of its last one. So where the holders stop
/// answering in blocks, a search of the records goes on behind that key.
/// </summary>
internal sealed class ShareScan
{
    /// <summary>Pages grow, so that a reader who ends early costs little.</summary>
    private const int FirstRows = 4096, Growth = 16;

    private readonly IShareReader _reader;
    private readonly MergedLanes _merged;

    /// <summary>For each holder; null: it has no more rows.</summary>
    private readonly ShareQuestion?[] _next;

    /// <summary>The holders no longer answer in blocks.</summary>
    private bool _isBroken;

    private ShareScan(IShareReader reader, ShareQuestion question) =>
        (_reader, _merged, _next) = (reader, new MergedLanes(reader.Holders, question.Sent), [.. Enumerable.Repeat(question, reader.Holders)]);

    /// <summary>The condition that the rows have yet to pass; null: the holders have tested all of it.</summary>
    private RowFormula? Untested { get; init; }

    /// <summary>The keys that the holders have not got.</summary>
    private KeySieve[] Sieves { get; init; } = [];

    /// <summary>Null: the table is read by a search.</summary>
    /// <param name="page">Null: all rows that pass the filter are needed.</param>
    /// <param name="carried">The slots that later steps read.</param>
    /// <param name="wanted">How many rows will probably be enough; null: that is not known.</param>
    public static ShareScan? Of(TablePlan table, KeySieve[] sieves, StatementPart? page, int[] carried, long? wanted)
    {
        List<Expression> untested = [];
        if (ShareChoice.Of(table, sieves, inOrder: true, () => page ?? StatementPart.OfScan(table, out untested)) is not var (reader, question)) return null;
        KeySieve[] left = [.. sieves.Where(sieve => !question.Sieves.Contains((sieve.Field.Slot, sieve.Keys)))];
        var filter = RowFormula.All(untested, new Formulas(table.Run));
        var read = carried.Concat(left.Select(sieve => sieve.Field.Slot)).Concat(filter?.Slots ?? []);
        int[] sent = [.. read.Distinct().Where(question.Statement.Reads)];
        return new ShareScan(reader, question with { Sent = sent, Limit = LimitOf(Math.Min(wanted ?? FirstRows, FirstRows)) })
        {
            Untested = filter,
            Sieves = left,
        };
    }

    /// <summary>Hands the blocks to their reader.</summary>
    /// <param name="instead">The whole reading without blocks.</param>
    /// <param name="behind">Puts the rows that pass the filter into <paramref name="row"/>, but for those that the scan <see cref="HasPassed"/>.</param>
    public IEnumerable<Task?> Rows(
        Func<BlockFlow, IEnumerable<Task?>> ofBlocks, Func<IEnumerable<Task?>> instead, Func<IEnumerable<Task?>> behind, Cell[] row, SqlRun run, StepNote? note)
    {
        var (one, rest, hasRow) = (new OneRow(_merged.Slots), default(IEnumerator<Task?>), false);
        if (Fill() is { } first) yield return first;
        note?.IsInBlocks = !_isBroken;
        var flow = new BlockFlow(Next, row.Length, run) { ReadsStore = () => true, Awaits = Awaits };
        var filter = new BlockFilter(Untested, Sieves);
        flow.Add(block => _isBroken ? [block] : filter.Of(block));
        try
        {
            foreach (var wait in _isBroken ? instead() : ofBlocks(flow)) yield return wait;
        }
        finally
        {
            rest?.Dispose();
        }

        Task? Awaits()
        {
            if (!_isBroken) return Fill();
            hasRow = (rest ??= behind().GetEnumerator()).MoveNext();
            return hasRow ? rest.Current : null;
        }

        (ILaneSource, int)? Next()
        {
            if (_isBroken) return hasRow ? (one.Of(row), 1) : null;
            var rows = _merged.Next();
            note?.Read += rows;
            return rows > 0 ? (_merged, rows) : null;
        }
    }

    /// <summary>Whether the blocks have dealt with the record.</summary>
    public bool HasPassed(ReadOnlySpan<byte> key) => _merged.Last is { } last && key.SequenceCompareTo(last) <= 0;

    private static int LimitOf(long rows) => Math.Max(1, Threshold.RowsOfHolder.Piece((int)Math.Min(int.MaxValue, rows), int.MaxValue));

    /// <summary>Asks the holders whose rows are used up. Null: there is nothing to wait for.</summary>
    private Task? Fill()
    {
        for (var holder = 0; holder < _next.Length; holder++)
            if (_next[holder] is not null && _merged.IsDry(holder)) return AskAsync();
        return null;
    }

    private async Task AskAsync()
    {
        ShareQuestion?[] asked = [.. _next.Select((question, holder) => _merged.IsDry(holder) ? question : null)];
        var pages = await _reader.AskAsync(asked).ConfigureAwait(false);
        _isBroken = pages is null;
        foreach (var (holder, page) in (pages ?? []).Index())
        {
            if (page is null) continue;
            _merged.Add(holder, page.Pieces);
            _next[holder] = page.Horizon is { } horizon ? asked[holder]! with { From = horizon, Limit = LimitOf((long)Growth * asked[holder]!.Limit) } : null;
        }
    }

    /// <summary>A record as a block of its own, so that no formula fails for a row that a LIMIT would have spared.</summary>
    private sealed class OneRow(int[] slots) : ILaneSource
    {
        private readonly Cell[] _values = new Cell[slots.Length];

        public int[] Slots => slots;

        public OneRow Of(Cell[] row)
        {
            for (var column = 0; column < slots.Length; column++) _values[column] = row[slots[column]];
            return this;
        }

        public Lane Read(int column, int[] rows, RowBlock block) => new CellLane(_ => _values[column]);
    }
}
