using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Drops the rows of a block that fail a condition or lack a key. It learns which test drops most for the least work, and takes that first. No test of a whole
/// block can fail with an error, so their order changes nothing else.
/// </summary>
/// <param name="further">Tests that are no part of the statement.</param>
internal sealed class BlockFilter(RowFormula? condition, IEnumerable<KeySieve> sieves, params Func<RowBlock, NumberLane>[] further)
{
    private const int BlocksOfRound = 16;

    private readonly bool _isLong = condition?.Operators > RowFormula.MostOperators;
    private Test[] _tests =
    [
        .. sieves.Select(sieve => new Test(block => sieve.Keys.Test(block[sieve.Field.Slot], block), isNeeded: false)),
        .. further.Select(test => new Test(test, isNeeded: true)),
        .. from part in condition?.Operators <= RowFormula.MostOperators ? CellCondition.Junction.Split(condition.Cells) : []
           select new Test(part.Test, isNeeded: true),
    ];
    private int _blocks;

    public IEnumerable<RowBlock?> Of(RowBlock block)
    {
        var learns = block.Run is not null && _blocks++ % BlocksOfRound == 0;
        if (_isLong) block.Untested = condition;
        foreach (var test in _tests)
        {
            if (block.Count == 0 || (!learns && test.IsIdle)) continue;
            var (rows, work) = (block.Count, block.Work);
            if (test.Of(block) is { } truths) block.Keep(truths);
            else block.Untested = condition;
            if (learns) test.Note(rows, rows - block.Count, block.Work - work);
        }

        if (learns && _tests.Length > 1) _tests = [.. _tests.OrderBy(test => test.Rank)];
        return [block];
    }

    /// <param name="isNeeded">False: a later step drops the same rows.</param>
    private sealed class Test(Func<RowBlock, NumberLane?> test, bool isNeeded)
    {
        private long _rows, _dropped, _work;

        public double Rank => _work / (_dropped + 1d);

        public bool IsIdle => !isNeeded && _dropped < _rows / 16;

        public NumberLane? Of(RowBlock block) => test(block);

        public void Note(int rows, int dropped, long work) => (_rows, _dropped, _work) = (_rows + rows, _dropped + dropped, _work + work);
    }
}
