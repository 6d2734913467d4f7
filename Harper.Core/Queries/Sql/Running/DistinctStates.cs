using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Running;

/// <summary>
/// An aggregate with DISTINCT whose result does not depend on the order of its values. Once the distinct values fill their memory, new ones are sorted
/// through the scratch file, which brings duplicates together.
/// </summary>
internal sealed class DistinctStates(AggregatePlan plan, Action<long> hold, SqlRun run) : GroupStates(plan, hold)
{
    private const int Value = 0, Group = 1;

    private readonly Cell[] _row = new Cell[2];
    private CellSorter? _spilled;
    private long _bytes;

    public override IEnumerable<Task> Finish()
    {
        var (lastValue, lastGroup) = (default(Cell), 0);
        foreach (var pause in _spilled?.InOrder(_row) ?? [])
        {
            if (pause is not null)
            {
                yield return pause;
                continue;
            }

            var group = (int)_row[Group].Number;
            if (group == lastGroup && CellOrder.Compare(_row[Value], lastValue) == 0) continue;
            (lastValue, lastGroup) = (_row[Value].Copy(), group);
            Hold(((EachOnce)StateOf(group)).AddNew(lastValue));
        }
    }

    protected override void Add(int group, in Cell value)
    {
        var state = (EachOnce)StateOf(group);
        if (_spilled is not null)
        {
            if (value.IsNull || state.Has(value)) return;
            (_row[Value], _row[Group]) = (value, Cell.Of(group));
            _spilled.Add(_row);
        }
        else if (state.Add(value) is not 0 and var grown)
        {
            Hold(grown);
            _bytes += grown;
            if (Threshold.SpilledGroups.IsExceeded(_bytes, run.Host.StepBytes)) _spilled = new CellSorter([Value, Group], [default, default], null, run);
        }
    }
}
