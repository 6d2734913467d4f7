using System.Runtime.CompilerServices;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Makes one row of each group: its first row with the results of the aggregates. Groups come in the order of their first rows. They are kept in memory while
/// there is room. The rows of later groups are dealt to files by their key, and each file is grouped alone.
/// </summary>
/// <param name="row">Its last slot is free.</param>
internal sealed class GroupedRows(CellFormula[] key, AggregatePlan[] aggregates, Cell[] row, SqlRun run)
{
    private readonly Cell[] _key = new Cell[key.Length];
    private readonly ByteBuilder _bytes = new();
    private readonly HashedRows _groups = new(run);
    private GroupStates[] _states = [];

    /// <summary>How often the rows of this round were dealt, and the files for those of its groups that have no room.</summary>
    private (int Level, Partitions? Later) _round;
    private long _stateBytes;

    /// <summary>The number of the current row among all.</summary>
    private long _turn;

    /// <summary>Groups come in any order.</summary>
    public bool AnyOrder { get; init; }

    /// <summary>The slots of its first row that are read of a group; null: all.</summary>
    public int[]? Shown { get; init; }

    /// <summary>The slot of an aggregate gets its boxed <see cref="GroupStates.Partial"/> in place of its result.</summary>
    public bool GivesStates { get; init; }

    /// <summary>The groups that are in memory.</summary>
    public int Count => _groups.Count;

    public long Bytes => _groups.Bytes + _stateBytes;

    /// <summary>Without aggregates a group is known at its first row, so a LIMIT may end the reading.</summary>
    private bool GivesAtOnce => aggregates.Length == 0 && key.Length > 0 && !AnyOrder;

    /// <summary>All but those of the aggregates.</summary>
    private int[] Slots => field ??= [.. Enumerable.Range(0, row.Length - 1).Except(aggregates.Select(aggregate => aggregate.Slot))];

    public IEnumerable<Task?> Of(IEnumerable<Task?> rows)
    {
        foreach (var wait in Round(rows, level: 0)) yield return wait;
        if (_round.Later is not { } partitions) yield break;
        var rest = Rounds(partitions, level: 1);
        foreach (var wait in AnyOrder ? rest : new CellSorter(RowSorter.TermsFirst(row.Length, 1), [default], null, run).Of(rest, row)) yield return wait;
    }

    /// <summary>Takes whole blocks while <see cref="Of"/> reads the pauses that this gives. Null: the groups need single rows.</summary>
    public IEnumerable<Task?>? Taking(BlockFlow blocks, GroupPlan plan)
    {
        RowFormula[] values = [.. plan.Key, .. aggregates.Select(aggregate => aggregate.Value)];
        return GivesAtOnce || values.Sum(value => 1 + value.Operators) > 2 * RowFormula.MostOperators ? null : blocks.Into(values, Take);
    }

    private IEnumerable<Task?> Rounds(Partitions partitions, int level)
    {
        foreach (var file in partitions.Files.Where(file => file.Count > 0))
        {
            foreach (var wait in Round(RowsOf(file), level)) yield return wait;
            foreach (var wait in _round.Later is { } rest ? Rounds(rest, level + 1) : []) yield return wait;
        }
    }

    private IEnumerable<Task?> RowsOf(RowFile file)
    {
        foreach (var turn in file.Read(row))
        {
            if (run.NextRow() is { } pause) yield return pause;
            _turn = turn;
            yield return null;
        }
    }

    /// <summary>Gives the groups that fit into memory, each with the turn of its first row in the last slot.</summary>
    private IEnumerable<Task?> Round(IEnumerable<Task?> rows, int level)
    {
        (_round, _states) = ((level, null), Array.ConvertAll(aggregates, aggregate => GroupStates.Of(aggregate, Hold, run)));
        try
        {
            // Without GROUP BY there is one group, even of no rows.
            if (key.Length == 0) Begin(0, new Cell[row.Length]);
            foreach (var wait in rows)
                if (wait is not null || (Take() && GivesAtOnce)) yield return wait;
            foreach (var states in _states)
                foreach (var pause in states.Finish()) yield return pause;
            for (var group = 1; group <= _groups.Count && !GivesAtOnce; group++)
            {
                if (run.NextRow() is { } pause) yield return pause;
                End(group);
                yield return null;
            }
        }
        finally
        {
            _groups.Clear();
            _states = [];
            Hold(-_stateBytes);
        }
    }

    /// <returns>Whether the row has begun a group.</returns>
    private bool Take()
    {
        for (var part = 0; part < key.Length; part++) _key[part] = key[part].Of(row).AsStored();
        var (known, group) = (_groups.Count, key.Length == 0 ? 1 : GroupOfKey(block: null, 0));
        _turn++;
        if (group == 0) return false;
        foreach (var states in _states) states.Add(group, row);
        return group > known;
    }

    /// <param name="lanes">Those of the key, and then those of the aggregates.</param>
    private void Take(RowBlock block, Lane[] lanes)
    {
        var groups = block.NewPlaces(block.Count).AsSpan(0, block.Count);
        if (key.Length == 0) groups.Fill(1);
        else FindGroups(block, lanes, groups);
        _turn += block.Count;
        for (var index = 0; index < _states.Length; index++) _states[index].Add(groups, lanes[key.Length + index], block);
    }

    /// <summary>Only the first of the rows that are known to have the same key is looked up.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void FindGroups(RowBlock block, Lane[] lanes, Span<int> groups)
    {
        var codes = Encode(lanes.AsSpan(0, key.Length), groups);
        var known = block.NewPlaces(codes).AsSpan(0, codes);
        known.Clear();
        for (var place = 0; place < groups.Length; place++)
        {
            ref var group = ref known[groups[place]];
            if (group == 0)
            {
                for (var part = 0; part < key.Length; part++) _key[part] = lanes[part][place].AsStored();
                group = GroupOfKey(block, place);
            }

            groups[place] = group;
        }
    }

    /// <summary>Numbers the rows so that those with the same number have the same key: by the codes of the lanes, or else by runs of one number.</summary>
    /// <returns>What all numbers are below.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int Encode(ReadOnlySpan<Lane> key, Span<int> codes)
    {
        var count = 1d;
        foreach (var lane in key) count *= lane.Codes is null ? double.PositiveInfinity : lane.CodeCount;
        codes.Clear();
        if (count > 4 * codes.Length)
        {
            var numbers = key is [NumberLane only] ? only.Values : null;
            for (var place = 1; place < codes.Length; place++)
                codes[place] = numbers is not null && numbers[place] == numbers[place - 1] ? codes[place - 1] : place;
            return codes.Length;
        }

        foreach (var lane in key)
        {
            var (own, factor) = (lane.Codes!(), lane.CodeCount);
            for (var place = 0; place < codes.Length; place++) codes[place] = (codes[place] * factor) + own[place];
        }

        return (int)count;
    }

    /// <summary>Finds or begins the group of a row. 0: there is no room for it, and the row has gone to a file.</summary>
    /// <param name="block">Has the row at this place; null: it is the current one.</param>
    private int GroupOfKey(RowBlock? block, int place)
    {
        var hash = 0;
        foreach (ref var part in _key.AsSpan()) hash = (hash * 31) + CellOrder.Hash(part);
        for (var group = _groups.First(hash); group != 0; group = _groups.Next(group))
            if (HasKey(group)) return group;
        if (_round.Later is not null || (_groups.Count > 0 && Threshold.SpilledGroups.IsExceeded(Bytes, run.Host.StepBytes)))
        {
            block?.Load(place, Slots, row);
            (_round.Later ??= new Partitions(Slots, _round.Level, run)).Add(hash, row, _turn + place);
            return 0;
        }

        block?.Load(place, Shown ?? Slots, row);
        row[^1] = Cell.Of(_turn + place);
        return Begin(hash, row);
    }

    private bool HasKey(int group)
    {
        var bytes = _groups.At(group, out var at);
        foreach (ref var part in _key.AsSpan())
            if (CellOrder.Compare(part, CellCodec.Read(bytes, ref at)) != 0) return false;
        return true;
    }

    private int Begin(int hash, Cell[] first)
    {
        _bytes.Clear();
        foreach (ref var part in _key.AsSpan()) CellCodec.Write(part, _bytes);
        if (!GivesAtOnce) CellCodec.Write(first[^1], CellCodec.Write(first, Shown ?? Slots, _bytes));
        _groups.Add(hash, _bytes);
        foreach (var states in _states) states.Begin(_groups.Count);
        return _groups.Count;
    }

    private void End(int group)
    {
        var bytes = _groups.At(group, out var at);
        for (var part = 0; part < key.Length; part++) CellCodec.Read(bytes, ref at);
        CellCodec.Read(bytes, ref at, row, Shown ?? Slots);
        row[^1] = CellCodec.Read(bytes, ref at);
        for (var index = 0; index < aggregates.Length; index++)
            row[aggregates[index].Slot] = GivesStates ? Cell.Unbox(_states[index].Partial(group)) : _states[index].Result(group);
    }

    private void Hold(long bytes)
    {
        _stateBytes += bytes;
        run.Hold(bytes);
    }
}
