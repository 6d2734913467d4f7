using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Sharing;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>Reads the records of one table into its slots of the row. Only the attributes that the statement names are decoded.</summary>
internal sealed class TableRows(TablePlan plan, Cell[] row, SqlRun run)
{
    private const int MaxShapes = 256;

    private static readonly Shape OneValue = new(["value"]);

    private readonly string[] _names = [.. plan.Table.Slots.Keys];
    private readonly int[] _slots = [.. plan.Table.Slots.Values];
    private readonly (DerivedAttribute Attribute, int Slot)[] _computed = plan.Table.Definition.Derived.Items.IsEmpty ? [] :
        [.. plan.Table.Definition.Derived.Items.Where(derived => plan.Table.Slots.ContainsKey(derived.Name)).Select(derived => (derived, plan.Table.Slots[derived.Name]))];

    private readonly StepNote? _note = run.Notes?.Of(plan);

    /// <summary>For each attribute of a shape its slot or -1, up to the last attribute that has one.</summary>
    private Dictionary<Shape, int[]>? _slotsByShape;
    private (Shape? Shape, int[] Slots) _last;

    /// <summary>The record of the last row of a <see cref="Search"/>; valid until the next one is asked for.</summary>
    public VisibleRecord Record { get; private set; }

    /// <summary>How many records its searches gave, whether they passed the filter or not.</summary>
    public long Read { get; private set; }

    /// <summary>Null: all rows that pass the filter are needed.</summary>
    public StatementPart? Page { get; init; }

    /// <summary>The rows that pass the filter.</summary>
    public IEnumerable<Task?> Rows()
    {
        if (plan.Table.Rows is { } source) return RowFlow.Unboxed(source.ReadAsync(plan, row.Length - 1, run), row, _slots);
        // A filter that the search does not know may pass over any number of records.
        var expected = plan is { Filter: not null, Query.Condition: null, Query.Sort.IsEmpty: true } ? null : plan.Query.Expected;
        var statement = Page ?? StatementPart.OfFilter(plan);
        // A search that only counts gives no record, and a count comes here where it hopes for blocks that it may not get.
        var query = plan.Query with { IsCounted = false };
        return Search(_computed.Length == 0 ? query with { Needs = _names, Expected = expected, Statement = statement } : query);
    }

    /// <summary>A query that names the attributes it needs is read in blocks of columns, if it would pass much of the table.</summary>
    public IEnumerable<Task?> Search(SearchQuery query)
    {
        var records = run.Host.SearchAsync(plan.Table.Source.Database, plan.Table.Source.Table, query).GetAsyncEnumerator();
        try
        {
            using var blocks = query.Needs is null ? null : (records as ISqlSearch)?.InBlocks(_names);
            var isTested = blocks is null && ReferenceEquals(query.Condition, plan.Query.Condition) && query.Condition is { IsExact: true };
            var filter = isTested ? null : plan.Filter?.Cells;
            var (places, left, block) = (blocks is null ? [] : new int[_slots.Length], 0, default(ColumnBlock));
            var lacking = query.Preferred?.Expected ?? long.MaxValue;
            while (true)
            {
                if (run.NextRow() is { } pause) yield return pause;
                if (blocks is null)
                {
                    if (RowFlow.Pending(records.MoveNextAsync(), out var hasRecord) is { } moving)
                    {
                        yield return moving;
                        hasRecord = moving.Result;
                    }
                    if (!hasRecord) yield break;
                    Read++;
                    Decode(Record = records.Current);
                }
                else if (left-- > 0) Decode(block!.Columns, places);
                else
                {
                    if ((block = Next(blocks, places)) is null) yield break;
                    left = block.Rows;
                    continue;
                }
                if (filter is not null && filter.Test(row) != true) continue;
                yield return null;
                if (--lacking == 0 && records is ISqlSearch { IsInPreferredOrder: true }) yield break;
            }
        }
        finally
        {
            if (_note is not null && records is ISqlSearch { Report: var report }) _note.Read += Math.Max(report.RecordsRead, report.EntriesRead);
            RowFlow.Close(records);
        }
    }

    private ColumnBlock? Next(IBlockCursor blocks, int[] places)
    {
        run.Host.CheckDeadline();
        Array.Clear(places);
        var block = blocks.Next();
        _note?.Read += block?.Rows ?? 0;
        return block;
    }

    private void Decode(byte[][] columns, int[] places)
    {
        for (var column = 0; column < columns.Length; column++) Decode(columns[column], ref places[column], _slots[column], default);
    }

    private void Decode(in VisibleRecord record)
    {
        foreach (var slot in _slots) row[slot] = default;
        var values = MemoryMarshal.TryGetArray(record.Record.Values, out var segment) ? segment : record.Record.Values.ToArray();
        var at = values.Offset;
        foreach (var slot in ReferenceEquals(record.Record.Shape, _last.Shape) ? _last.Slots : SlotsOf(record.Record.Shape))
        {
            if (slot < 0) at += ValueLength.Of(values.Array.AsSpan(at));
            else Decode(values.Array!, ref at, slot, record);
        }
        foreach (var (attribute, slot) in _computed)
            row[slot] = Cell.Unbox(SqlCodec.Decode(run.Host.Scope.Compute(plan.Table.Definition, attribute, record.Record).Span));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Decode(byte[] bytes, ref int at, int slot, in VisibleRecord record)
    {
        var start = at;
        var cell = CellCodec.Read(bytes, ref at);
        row[slot] = cell.IsNumber || cell.Kind != CellKind.Boxed || !SqlCodec.HasBlob(cell.Box()) ? cell : WithTexts(record, bytes[start..at]);
    }

    private Cell WithTexts(in VisibleRecord record, byte[] value)
    {
        var alone = record with { Record = new EncodedRecord(OneValue, value) };
        return Cell.Unbox(SqlCodec.Decode(run.Host.WithTexts(plan.Table.Source.Database, plan.Table.Source.Table, alone).Record.Values.Span));
    }

    private int[] SlotsOf(Shape shape)
    {
        if (_last.Shape is not null)
        {
            if (_slotsByShape is not { Count: < MaxShapes }) _slotsByShape = [];
            _slotsByShape[_last.Shape] = _last.Slots;
        }
        if (_slotsByShape?.ContainsKey(shape) != true)
        {
            var all = new int[shape.Count];
            for (var place = 0; place < all.Length; place++) all[place] = plan.Table.Slots.GetValueOrDefault(shape.Names[place], -1);
            return (_last = (shape, all[..(all.AsSpan().LastIndexOfAnyExcept(-1) + 1)])).Slots;
        }
        return (_last = (shape, _slotsByShape[shape])).Slots;
    }
}
