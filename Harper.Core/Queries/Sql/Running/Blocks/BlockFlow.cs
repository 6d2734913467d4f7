using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>Gives the blocks that follow from one, each valid until the next. Null only lets the statement pause.</summary>
internal delegate IEnumerable<RowBlock?> BlockStep(RowBlock block);

/// <summary>The blocks of a scan on their way through conditions and joins, in the order of the scan. They end in groups, or go on as single rows.</summary>
/// <param name="scan">Null: there are no more blocks.</param>
internal sealed class BlockFlow(Func<(ILaneSource Columns, int Rows)?> scan, int width, SqlRun run)
{
    private const int BlocksOfRound = 64;

    private readonly List<BlockStep> _steps = [];

    /// <summary>Whether the last block had to be read from the store. Blocks are read ahead only while they are in memory anyway.</summary>
    public required Func<bool> ReadsStore { get; init; }

    /// <summary>Gives what must be awaited before the next block can be scanned, until it gives null.</summary>
    public Func<Task?>? Awaits { get; init; }

    public void Add(BlockStep step) => _steps.Add(step);

    public void Where(RowFormula? condition, IReadOnlyCollection<KeySieve> sieves)
    {
        if (condition is not null || sieves.Count > 0) Add(new BlockFilter(condition, sieves).Of);
    }

    public void Count(StepNote? note)
    {
        if (note is null) return;
        Add(block =>
        {
            note.Rows += block.Count;
            return [block];
        });
    }

    /// <summary>Hands each block to a reader, and gives only pauses.</summary>
    /// <param name="values">What the reader needs of each row. It gets their lanes, which the second core may have computed.</param>
    public IEnumerable<Task?> Into(RowFormula[] values, Action<RowBlock, Lane[]> take)
    {
        foreach (var (block, lanes, wait) in Blocks(values))
        {
            if (wait is not null) yield return wait;
            if (block?.Tested() is { Count: > 0 }) take(block, lanes ?? Array.ConvertAll(values, block.Of));
            if (run.NextBlock() is { } pause) yield return pause;
        }
    }

    /// <summary>A condition that needs single rows is tested as late as these are asked for, so a LIMIT spares the rest.</summary>
    public IEnumerable<Task?> Rows(Cell[] row, int[] slots)
    {
        foreach (var (block, _, wait) in Blocks([]))
        {
            if (wait is not null) yield return wait;
            for (var place = 0; block is not null && place < block.Count; place++)
            {
                if (run.NextRow() is { } due) yield return due;
                if (block.Untested is { } condition)
                {
                    block.Load(place, condition.Slots, row);
                    if (condition.Cells.Test(row) != true) continue;
                }

                block.Load(place, slots, row);
                yield return null;
            }

            if (run.NextBlock() is { } pause) yield return pause;
        }
    }

    private IEnumerable<(RowBlock? Block, Lane[]? Lanes, Task? Wait)> Blocks(RowFormula[] values)
    {
        var (own, held, ahead) = (new RowBlock(width, run), 0L, new List<(ILaneSource Columns, int Rows)>());
        var shared = new SharedBlocks(block => Through(block, 0), values, width, run);
        try
        {
            for (var done = 0; ; done += ahead.Count)
            {
                while (Awaits?.Invoke() is { } wait) yield return (null, null, wait);
                if (scan() is not { } first) yield break;
                ahead = [first];
                var shares = run.Notes is null && _steps.Count + values.Length > 0 && Threshold.BlocksBeforeSharing.IsReached(done, BlocksOfRound);
                while (shares && shared.IsWilling && ahead.Count < BlocksOfRound && !ReadsStore() && scan() is { } next) ahead.Add(next);
                var round = ahead.Count > 1 ? shared.Offer(ahead) : null;
                for (var place = 0; place < ahead.Count; place++)
                {
                    if (round?.Take(place) is { } made) yield return (made.Block, made.Lanes, null);
                    else foreach (var block in Through(own.Begin(ahead[place].Columns, ahead[place].Rows), 0)) yield return (block, null, null);
                }

                (var before, held) = (held, own.Bytes + shared.Bytes);
                run.Hold(held - before);
            }
        }
        finally
        {
            run.Hold(-held);
        }
    }

    private IEnumerable<RowBlock?> Through(RowBlock? block, int step) => block is not { Count: > 0 } ? [null] : step == _steps.Count ? [block]
        : _steps[step](block.Tested()).SelectMany(made => Through(made, step + 1));
}
