using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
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
    private const int AggregateBytes = 64;

    private readonly CellFormula[] _values = Array.ConvertAll(aggregates, aggregate => aggregate.Value.Cells);
    private readonly int[] _slots = [.. Enumerable.Range(0, row.Length - 1).Except(aggregates.Select(aggregate => aggregate.Slot))];
    private readonly Cell[] _key = new Cell[key.Length];
    private readonly ByteBuilder _bytes = new();
    private readonly HashedRows _groups = new(run);
    private readonly List<Aggregate> _states = [];
    private long _stateBytes;

    /// <summary>The number of the current row among all.</summary>
    private long _turn;

    /// <summary>Groups come in any order.</summary>
    public bool AnyOrder { get; init; }

    /// <summary>Without aggregates a group is known at its first row, so a LIMIT may end the reading.</summary>
    private bool GivesAtOnce => aggregates.Length == 0 && key.Length > 0;

    public IEnumerable<Task?> Of(IEnumerable<Task?> rows)
    {
        var later = new Partitions?[1];
        foreach (var wait in Round(rows, level: 0, later)) yield return wait;
        if (later[0] is not { } partitions) yield break;
        var rest = Rounds(partitions, level: 1);
        foreach (var wait in AnyOrder ? rest : new CellSorter(RowSorter.TermsFirst(row.Length, 1), [default], null, run).Of(rest, row)) yield return wait;
    }

    private IEnumerable<Task?> Rounds(Partitions partitions, int level)
    {
        foreach (var file in partitions.Files.Where(file => file.Count > 0))
        {
            var later = new Partitions?[1];
            foreach (var wait in Round(RowsOf(file), level, later)) yield return wait;
            foreach (var wait in later[0] is { } rest ? Rounds(rest, level + 1) : []) yield return wait;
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
    /// <param name="later">Gets the rows of the other groups.</param>
    private IEnumerable<Task?> Round(IEnumerable<Task?> rows, int level, Partitions?[] later)
    {
        try
        {
            // Without GROUP BY there is one group, even of no rows.
            if (key.Length == 0) Begin(0, new Cell[row.Length]);
            foreach (var wait in rows)
                if (wait is not null || (Take(level, later) && GivesAtOnce)) yield return wait;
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
            _states.Clear();
            Hold(-_stateBytes);
        }
    }

    /// <returns>Whether the row has begun a group.</returns>
    private bool Take(int level, Partitions?[] later)
    {
        var (hash, turn) = (0, _turn++);
        for (var part = 0; part < key.Length; part++) hash = (hash * 31) + CellOrder.Hash(_key[part] = key[part].Of(row).AsStored());
        var group = key.Length == 0 ? 1 : _groups.First(hash);
        while (group != 0 && !HasKey(group)) group = _groups.Next(group);
        var isNew = group == 0;
        if (isNew && (later[0] is not null || (_groups.Count > 0 && Threshold.SpilledGroups.IsExceeded(_groups.Bytes + _stateBytes, run.Host.StepBytes))))
        {
            (later[0] ??= new Partitions(_slots, level, run)).Add(hash, row, turn);
            return false;
        }
        if (isNew)
        {
            row[^1] = Cell.Of(turn);
            group = Begin(hash, row);
        }
        for (var index = 0; index < _values.Length; index++)
            if (_states[((group - 1) * _values.Length) + index].Add(_values[index].Of(row)) is var grown and not 0) Hold(grown);
        return isNew;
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
        if (!GivesAtOnce) CellCodec.Write(first[^1], CellCodec.Write(first, _slots, _bytes));
        _groups.Add(hash, _bytes);
        foreach (var aggregate in aggregates) _states.Add(aggregate.Begin());
        Hold(AggregateBytes * aggregates.Length);
        return _groups.Count;
    }

    private void End(int group)
    {
        var bytes = _groups.At(group, out var at);
        for (var part = 0; part < key.Length; part++) CellCodec.Read(bytes, ref at);
        CellCodec.Read(bytes, ref at, row, _slots);
        row[^1] = CellCodec.Read(bytes, ref at);
        for (var index = 0; index < aggregates.Length; index++)
            row[aggregates[index].Slot] = Cell.Unbox(_states[((group - 1) * aggregates.Length) + index].Result());
    }

    private void Hold(long bytes)
    {
        _stateBytes += bytes;
        run.Hold(bytes);
    }
}
