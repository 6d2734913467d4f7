using System.Runtime.CompilerServices;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>The states of one aggregate in all groups, which are numbered from 1. Rows of the group 0 are left out.</summary>
/// <param name="hold">Counts the bytes by which the states grow.</param>
internal class GroupStates(AggregatePlan plan, Action<long> hold)
{
    private const int StateBytes = 64;

    private Aggregate?[] _states = [];

    protected AggregatePlan Plan => plan;

    protected Action<long> Hold => hold;

    public static GroupStates Of(AggregatePlan plan, Action<long> hold, SqlRun run) => plan.Call switch
    {
        { Name: "COUNT" or "SUM" or "AVG", Distinct: false, Detail: null } => new Totals(plan, hold),
        { Name: "COUNT" or "SUM" or "AVG", Distinct: true, Detail: not OrderedAggregate } => new DistinctStates(plan, hold, run),
        { Name: "MIN", Detail: null, Arguments: [Call { Name: "[]" } list] } when Array.TrueForAll(list.Arguments, item => item is Field) =>
            new LeastLists(plan, Array.ConvertAll(list.Arguments, item => ((Field)item).Slot), hold),
        { Name: "MIN" or "MAX", Detail: null } => new Extremes(plan, hold),
        _ => new GroupStates(plan, hold),
    };

    public virtual void Begin(int group) => Make(group);

    public virtual void Add(int group, Cell[] row) => Add(group, plan.Value.Cells.Of(row));

    public virtual void Add(ReadOnlySpan<int> groups, Lane values, RowBlock block)
    {
        for (var row = 0; row < groups.Length; row++)
            if (groups[row] != 0) Add(groups[row], values[row]);
    }

    /// <summary>Comes after the last row, and gives pauses.</summary>
    public virtual IEnumerable<Task> Finish() => [];

    public virtual Cell Result(int group) => Cell.Unbox(_states[group]!.Result());

    /// <inheritdoc cref="MergingAggregate.Partial"/>
    public virtual (object? Value, long Count) Partial(int group) => ((MergingAggregate)_states[group]!).Partial;

    protected virtual void Add(int group, in Cell value)
    {
        if (_states[group]!.Add(value) is not 0 and var grown) hold(grown);
    }

    protected Aggregate StateOf(int group) => _states[group]!;

    private bool IsGeneral(int group) => group < _states.Length && _states[group] is not null;

    private Aggregate Make(int group)
    {
        hold(StateBytes);
        Reach(ref _states, group);
        return _states[group] = plan.Begin();
    }

    private static void Reach<T>(ref T[] items, int place)
    {
        if (place >= items.Length) Array.Resize(ref items, 2 * (place + 1));
    }

    /// <summary>COUNT, SUM and AVG as two numbers. A group gets the general state with its first value that is no plain number.</summary>
    private sealed class Totals(AggregatePlan plan, Action<long> hold) : GroupStates(plan, hold)
    {
        private readonly bool _counts = plan.Call!.Name == "COUNT", _isMean = plan.Call.Name == "AVG";
        private (double Sum, long Count)[] _totals = [];

        public override void Begin(int group)
        {
            Hold(24);
            Reach(ref _totals, group);
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public override void Add(ReadOnlySpan<int> groups, Lane values, RowBlock block)
        {
            if (values is not NumberLane { Values: var numbers } || _states.Length > 0)
            {
                base.Add(groups, values, block);
                return;
            }

            var totals = _totals;
            for (var row = 0; row < groups.Length; row++)
            {
                if (double.IsNaN(numbers[row])) continue;
                ref var total = ref totals[groups[row]];
                if (Total.WouldRound(total.Sum, numbers[row]) && !(_counts || _isMean || groups[row] == 0))
                {
                    for (; row < groups.Length; row++)
                        if (groups[row] != 0) Add(groups[row], values[row]);
                    return;
                }

                total.Sum += numbers[row];
                total.Count++;
            }
        }

        public override Cell Result(int group) => IsGeneral(group) ? base.Result(group) : _counts ? Cell.Of(_totals[group].Count)
            : _totals[group] is (var sum, > 0 and var count) ? Cell.OfResult(_isMean ? sum / count : sum) : Cell.Unbox(Plan.Begin().Result());

        public override (object? Value, long Count) Partial(int group) =>
            IsGeneral(group) ? base.Partial(group) : (_counts ? null : SqlValue.Of(_totals[group].Sum), _totals[group].Count);

        protected override void Add(int group, in Cell value)
        {
            if (value.IsNull) return;
            ref var total = ref _totals[group];
            if (_counts) total.Count++;
            else if (value.IsNumeric && !IsGeneral(group) && (_isMean || !Total.WouldRound(total.Sum, value.Number)))
                total = (total.Sum + value.Number, total.Count + 1);
            else
            {
                if (!IsGeneral(group)) ((MergingAggregate)Make(group)).Merge(SqlValue.Of(total.Sum), total.Count);
                base.Add(group, value);
            }
        }
    }

    /// <summary>MIN and MAX as one number. A group gets the general state with its first value of another kind than the first of all.</summary>
    private sealed class Extremes(AggregatePlan plan, Action<long> hold) : GroupStates(plan, hold)
    {
        private readonly double _sign = plan.Call!.Name == "MIN" ? -1 : 1;

        /// <summary>Each times the sign. NaN: there is none yet.</summary>
        private double[] _greatest = [0];
        private CellKind? _kind;

        public override void Begin(int group)
        {
            Hold(12);
            Reach(ref _greatest, group);
            _greatest[group] = double.NaN;
        }

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public override void Add(ReadOnlySpan<int> groups, Lane values, RowBlock block)
        {
            if (values is not NumberLane { Values: var numbers } lane || lane.Kind != _kind || _states.Length > 0) base.Add(groups, values, block);
            else for (var row = 0; row < groups.Length; row++) Offer(groups[row], numbers[row]);
        }

        public override Cell Result(int group) => IsGeneral(group) ? base.Result(group) : double.IsNaN(_greatest[group]) ? default
            : _kind == CellKind.Date ? Cell.OfDate(_sign * _greatest[group]) : Cell.Of(_sign * _greatest[group]);

        public override (object? Value, long Count) Partial(int group) => (Result(group).Box(), 0);

        protected override void Add(int group, in Cell value)
        {
            if (value.IsNumeric && (_kind ??= value.Kind) == value.Kind && !IsGeneral(group)) Offer(group, value.Number);
            else if (!value.IsNull)
            {
                if (!IsGeneral(group) && Result(group) is var before) Make(group).Add(before);
                base.Add(group, value);
            }
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        private void Offer(int group, double number)
        {
            ref var greatest = ref _greatest[group];
            if (_sign * number > greatest || double.IsNaN(greatest)) greatest = _sign * number;
        }
    }

    /// <summary>MIN of a list of columns, without making a list of each row. Groups of joined rows find their first row so.</summary>
    private sealed class LeastLists(AggregatePlan plan, int[] slots, Action<long> hold) : GroupStates(plan, hold)
    {
        private readonly Cell[] _row = new Cell[slots.DefaultIfEmpty().Max() + 1];
        private Cell[]?[] _least = [];

        public override void Begin(int group) => Reach(ref _least, group);

        public override void Add(int group, Cell[] row)
        {
            var (least, order) = (_least[group], 0);
            for (var part = 0; least is not null && order == 0 && part < slots.Length; part++) order = CellOrder.Compare(row[slots[part]], least[part]);
            if (least is not null && order >= 0) return;
            var grown = least is null ? 32L * (slots.Length + 1) : 0;
            least = _least[group] ??= new Cell[slots.Length];
            for (var part = 0; part < slots.Length; part++) grown -= least[part].Size() - (least[part] = row[slots[part]].Copy()).Size();
            Hold(grown);
        }

        public override void Add(ReadOnlySpan<int> groups, Lane values, RowBlock block)
        {
            for (var row = 0; row < groups.Length; row++)
            {
                if (groups[row] == 0 || (_least[groups[row]] is [var first, ..] && CellOrder.Compare(block[slots[0]][row], first) > 0)) continue;
                block.Load(row, slots, _row);
                Add(groups[row], _row);
            }
        }

        public override Cell Result(int group) => _least[group] is { } least ? Cell.Unbox(RowFlow.Box(least, least.Length)) : default;

        public override (object? Value, long Count) Partial(int group) => (Result(group).Box(), 0);
    }
}
