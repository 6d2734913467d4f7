using System.Runtime.CompilerServices;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>Passes blocks of left rows by the right rows that a <see cref="HashJoin"/> holds in memory. The right row 0 is one of nulls.</summary>
internal sealed class BlockJoin(TablePlan plan, HashedRows held, int[] slots) : ILaneSource
{
    private const int MostPairs = 2048;

    private readonly bool _keepsLeft = plan.Kind == JoinKind.Left;

    public int[] Slots => slots;

    public IEnumerable<RowBlock?> Of(RowBlock left) => plan.TakesFirst ? WithFirst(left) : WithAll(left);

    public Lane Read(int column, int[] rows, RowBlock block)
    {
        var lane = (Lane?)NumbersOf(column, rows, block) ?? new CellLane(row => CellOf(column, rows[row]));
        (lane.Codes, lane.CodeCount) = (() => rows, held.Count + 1);
        return lane;
    }

    private IEnumerable<RowBlock?> WithAll(RowBlock left)
    {
        var most = Threshold.PairsOfBlock.Piece(MostPairs, MostPairs);
        var (next, own, partners) = (Candidates(left), left.NewPlaces(most), left.NewPlaces(most));
        for (var (row, matched) = (0, -1); row < left.Count;)
        {
            var count = Pair(next.AsSpan(0, left.Count), ref row, own.AsSpan(0, most), partners);

            // Another thread can leave only one block of pairs for each that it was given.
            if (row < left.Count) left.NeedRun();
            var pairs = left.Joined(own.AsSpan(0, count), this, partners);
            var truths = Judged(pairs, partners);
            for (var pair = 0; _keepsLeft && pair < count; pair++)
            {
                if (partners[pair] == 0) truths.Values[pair] = matched == own[pair] ? 0 : 1;
                else if (truths.Values[pair] == 1) matched = own[pair];
            }

            pairs.Keep(truths);
            yield return pairs;
        }
    }

    /// <summary>Each round tries one more candidate for the rows that have no partner yet.</summary>
    private IEnumerable<RowBlock?> WithFirst(RowBlock left)
    {
        var (next, own, partners) = (Candidates(left), left.NewPlaces(left.Count), left.NewPlaces(left.Count));
        for (var open = Listed(all: false); open > 0;)
        {
            (var truths, var tried, open) = (Judged(left.Joined(own.AsSpan(0, open), this, partners), partners).Values, open, 0);
            for (var pair = 0; pair < tried; pair++)
            {
                var row = own[pair];
                if (truths[pair] != 1 && (next[row] = held.Next(next[row])) != 0) (own[open], partners[open++]) = (row, next[row]);
            }

            yield return null;
        }

        yield return left.Joined(own.AsSpan(0, Listed(_keepsLeft)), this, partners);

        int Listed(bool all)
        {
            var count = 0;
            for (var row = 0; row < left.Count; row++)
                if (all || next[row] != 0) (own[count], partners[count++]) = (row, next[row]);
            return count;
        }
    }

    /// <summary>The condition is never computed by itself for the row of nulls, for which it might fail.</summary>
    private NumberLane Judged(RowBlock pairs, int[] partners)
    {
        var lane = pairs.Of(plan.On!);
        return lane is NumberLane ? pairs.Truths(lane) : pairs.Test(null, pair => partners[pair] == 0 ? 0 : NumberLane.Of(lane[pair].Truth))!;
    }

    /// <summary>For each left row the first right row with the hash of its key.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private int[] Candidates(RowBlock left)
    {
        var (hashes, first, count) = (left.NewPlaces(left.Count), left.NewPlaces(left.Count), left.Count);
        hashes.AsSpan(0, count).Clear();
        first.AsSpan(0, count).Fill(1);
        foreach (var part in plan.LeftKey)
        {
            var lane = left.Of(part);
            var numbers = lane is NumberLane { IsNumeric: true } known ? known.Values : null;
            for (var row = 0; row < count; row++)
            {
                if (numbers is not null && !double.IsNaN(numbers[row])) hashes[row] = (hashes[row] * 31) + CellOrder.Hash(numbers[row]);
                else if (first[row] != 0 && lane[row] is { IsNull: false } value) hashes[row] = (hashes[row] * 31) + CellOrder.Hash(value);
                else first[row] = 0;
            }
        }

        for (var row = 0; row < count; row++)
            if (first[row] != 0) first[row] = held.First(hashes[row]);
        return first;
    }

    /// <summary>Lists pairs until there is no more room. In a left join the row of nulls follows the candidates of each row.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private int Pair(Span<int> next, ref int row, Span<int> own, int[] partners)
    {
        var count = 0;
        while (row < next.Length && count < own.Length)
        {
            var partner = next[row];
            if (partner != 0 || _keepsLeft) (own[count], partners[count++]) = (row, partner);
            if (partner == 0) row++;
            else next[row] = held.Next(partner);
        }

        return count;
    }

    /// <summary>Null: the values are not all numbers or all dates.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private NumberLane? NumbersOf(int column, int[] rows, RowBlock block)
    {
        var (numbers, kind) = (block.NewLane(CellKind.Null).Values, CellKind.Null);
        for (var row = 0; row < block.Count; row++)
        {
            var cell = CellOf(column, rows[row]);
            if (cell.IsNull) numbers[row] = double.NaN;
            else if (cell.IsNumeric && (kind == CellKind.Null || cell.IsNumber == (kind == CellKind.Number)))
                (numbers[row], kind) = (cell.Number, cell.IsNumber ? CellKind.Number : CellKind.Date);
            else return null;
        }

        return new NumberLane(numbers, kind == CellKind.Null ? CellKind.Number : kind);
    }

    private Cell CellOf(int column, int number)
    {
        if (number == 0) return default;
        var bytes = held.At(number, out var at);
        for (; column > 0; column--) at += ValueLength.Of(bytes.AsSpan(at));
        return CellCodec.Read(bytes, ref at);
    }
}
