using System.Collections;
using Harper.Core.Sql.Cells;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Matches two sides by the hash of their keys. If the right side outgrows its memory, both sides are dealt to files, and each pair of files is joined alone.
/// A sort by the turn of the left rows then gives back their order.
/// </summary>
/// <param name="row">Its last slot is free.</param>
internal sealed class HashJoin(JoinedRows join, Cell[] row, SqlRun run)
{
    /// <summary>Right rows without a partner take their turns from here, behind all left rows.</summary>
    private const long LastTurns = 1L << 50;

    private const int MaxLevels = 4;

    private readonly CellFormula[] _leftKey = RowFormula.CellsOf(join.Plan.LeftKey), _rightKey = RowFormula.CellsOf(join.Plan.RightKey);
    private readonly HashedRows _held = new(run);
    private readonly ByteBuilder _bytes = new();

    /// <summary>The right side, if it has outgrown its memory.</summary>
    private Partitions? _dealt;

    /// <summary>Reads the right side, and gives only pauses.</summary>
    /// <param name="keys">They get the values of the parts of the key.</param>
    public IEnumerable<Task?> Fill(IEnumerable<Task?> right, JoinKeys? keys)
    {
        var turn = 0L;
        foreach (var wait in right)
        {
            if (wait is null) keys?.Add(row);
            if (wait is not null) yield return wait;
            else if (!TryHash(_rightKey, out var hash) && !join.KeepsRight) continue;
            else if (_dealt is not null) _dealt.Add(hash, row, turn++);
            else if (!Hold(hash, turn++)) _dealt = Deal();
        }

        _held.Link();
    }

    public IEnumerable<Task?> To(IEnumerable<Task?> left) => _dealt is null ? Probe(left, isLast: true, marks: null) : InFiles(left, _dealt);

    /// <summary>Null: the join needs single rows.</summary>
    public BlockJoin? OfBlocks() => _dealt is null && !join.KeepsRight ? new BlockJoin(join.Plan, _held, join.RightSlots) : null;

    /// <summary>Gives back the memory.</summary>
    public void Clear() => _held.Clear();

    /// <summary>False: a part of the key is null, which equals nothing.</summary>
    private bool TryHash(CellFormula[] key, out int hash)
    {
        hash = 0;
        foreach (var formula in key)
        {
            var part = formula.Of(row);
            if (part.IsNull) return false;
            hash = (hash * 31) + CellOrder.Hash(part);
        }
        return true;
    }

    /// <returns>Whether there is room for more.</returns>
    private bool Hold(int hash, long turn)
    {
        CellCodec.Write(row, join.RightSlots, _bytes.Clear());
        if (join.KeepsRight) CellCodec.Write(Cell.Of(turn), _bytes);
        _held.Append(hash, _bytes);
        return !Threshold.SpilledJoin.IsExceeded(_held.Bytes, run.Host.StepBytes);
    }

    /// <returns>The turn of the row, if right rows are kept.</returns>
    private long Load(int number)
    {
        var bytes = _held.At(number, out var at);
        CellCodec.Read(bytes, ref at, row, join.RightSlots);
        return join.KeepsRight ? (long)CellCodec.Read(bytes, ref at).Number : 0;
    }

    private Partitions Deal()
    {
        var rights = new Partitions(join.RightSlots, level: 0, run);
        for (var number = 1; number <= _held.Count; number++) rights.Add(_held.HashOf(number), row, Load(number));
        _held.Clear();
        return rights;
    }

    /// <summary>Passes left rows by the right rows in memory.</summary>
    /// <param name="marks">The left rows that found partners in earlier parts of the right side; null: there is only this part.</param>
    private IEnumerable<Task?> Probe(IEnumerable<Task?> left, bool isLast, BitArray? marks)
    {
        var (matched, place) = (new BitArray(0), 0L);
        foreach (var wait in left)
        {
            if (wait is not null)
            {
                yield return wait;
                continue;
            }
            var isMatched = marks is not null && JoinedRows.IsMarked(marks, place);
            for (var number = TryHash(_leftKey, out var hash) ? _held.First(hash) : 0; number != 0; number = _held.Next(number))
            {
                if (isMatched && join.Plan.TakesFirst) break;
                if (run.NextRow() is { } pause) yield return pause;
                Load(number);
                if (!join.IsPair()) continue;
                isMatched = true;
                if (join.KeepsRight) JoinedRows.Mark(matched, number);
                yield return null;
            }
            if (isMatched && !isLast) JoinedRows.Mark(marks!, place);
            if (!isMatched && isLast && join.KeepsLeft) yield return join.Without(join.RightSlots);
            place++;
        }
        for (var number = 1; join.KeepsRight && number <= _held.Count; number++)
        {
            if (run.NextRow() is { } pause) yield return pause;
            if (JoinedRows.IsMarked(matched, number)) continue;
            row[^1] = Cell.Of(LastTurns + Load(number));
            yield return join.Without(join.LeftSlots);
        }
    }

    private IEnumerable<Task?> InFiles(IEnumerable<Task?> left, Partitions rights)
    {
        var (lefts, turn) = (new Partitions(join.LeftSlots, level: 0, run), 0L);
        foreach (var wait in left)
        {
            if (wait is not null) yield return wait;
            else if (TryHash(_leftKey, out var hash) || join.KeepsLeft) lefts.Add(hash, row, turn++);
        }
        var joined = lefts.Files.Zip(rights.Files).SelectMany(pair => OfFiles(pair.First, pair.Second, level: 1));
        if (join.Plan.KeepsOrder) joined = new CellSorter([row.Length - 1, .. join.LeftSlots, .. join.RightSlots], [default], null, run).Of(joined, row);
        foreach (var wait in joined) yield return wait;
    }

    private IEnumerable<Task?> OfFiles(RowFile left, RowFile right, int level)
    {
        if ((left.Count == 0 && !join.KeepsRight) || (right.Count == 0 && !join.KeepsLeft)) yield break;
        using var rights = right.Read(row).GetEnumerator();
        var marks = new BitArray(0);
        for (var read = 0L; read == 0 || read < right.Count;)
        {
            var (isFirst, hasRoom, isMixed) = (read == 0, true, false);
            for (; hasRoom && rights.MoveNext(); read++)
            {
                if (run.NextRow() is { } pause) yield return pause;
                TryHash(_rightKey, out var hash);
                hasRoom = Hold(hash, rights.Current);
                isMixed |= hash != _held.HashOf(1);
            }
            // Rows of one key cannot be dealt further, so the left rows pass by part after part of them.
            var isDealt = isFirst && read < right.Count && isMixed && level < MaxLevels;
            if (isDealt) _held.Clear();
            _held.Link();
            foreach (var wait in isDealt ? DealtAgain(left, right, level) : Probe(RowsOf(left), isLast: read == right.Count, marks)) yield return wait;
            _held.Clear();
            if (isDealt || read == 0) yield break;
        }
    }

    private IEnumerable<Task?> DealtAgain(RowFile left, RowFile right, int level)
    {
        Partitions lefts = new(join.LeftSlots, level, run), rights = new(join.RightSlots, level, run);
        foreach (var (file, key, partitions) in new[] { (left, _leftKey, lefts), (right, _rightKey, rights) })
        {
            foreach (var turn in file.Read(row))
            {
                if (run.NextRow() is { } pause) yield return pause;
                TryHash(key, out var hash);
                partitions.Add(hash, row, turn);
            }
        }
        foreach (var wait in lefts.Files.Zip(rights.Files).SelectMany(pair => OfFiles(pair.First, pair.Second, level + 1))) yield return wait;
    }

    private IEnumerable<Task?> RowsOf(RowFile left)
    {
        foreach (var turn in left.Read(row))
        {
            if (run.NextRow() is { } pause) yield return pause;
            row[^1] = Cell.Of(turn);
            yield return null;
        }
    }
}
