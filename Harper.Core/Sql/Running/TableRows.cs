using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Planning;
using Harper.Core.Values;

namespace Harper.Core.Sql.Running;

/// <summary>Reads the records of one table as rows. Only the attributes that the statement names are decoded.</summary>
internal sealed class TableRows(TablePlan plan, int width, SqlRun run)
{
    private const int MaxShapes = 256;

    private static readonly Shape OneValue = new(["value"]);

    private readonly (DerivedAttribute Attribute, int Slot)[] _computed =
        [.. plan.Table.Definition.Derived.Items.Where(derived => plan.Table.Slots.ContainsKey(derived.Name)).Select(derived => (derived, plan.Table.Slots[derived.Name]))];

    /// <summary>For each attribute of a shape its slot or -1, up to the last attribute that has one.</summary>
    private readonly Dictionary<Shape, int[]> _slots = [];

    /// <summary>The record of the last row; valid until the next one is asked for.</summary>
    public VisibleRecord Record { get; private set; }

    /// <summary>How many records were read, whether they passed the filter or not.</summary>
    public long Read { get; private set; }

    public IAsyncEnumerable<object?[]> ReadAsync(SearchQuery query) => plan.Table.Rows?.ReadAsync(plan, width, run) ?? SearchAsync(query);

    private async IAsyncEnumerable<object?[]> SearchAsync(SearchQuery query)
    {
        await foreach (var record in run.Host.SearchAsync(plan.Table.Source.Database, plan.Table.Source.Table, query).ConfigureAwait(false))
        {
            await run.NextRowAsync().ConfigureAwait(false);
            Read++;
            var row = Decode(Record = record);
            if (Formulas.Holds(plan.Filter, row)) yield return row;
        }
    }

    private object?[] Decode(VisibleRecord record)
    {
        var row = new object?[width];
        var reader = new RecordReader(record.Record);
        foreach (var slot in SlotsOf(record.Record.Shape))
        {
            reader.MoveNext();
            if (slot < 0) continue;
            row[slot] = SqlCodec.Decode(reader.Value);
            if (!SqlCodec.HasBlob(row[slot])) continue;
            var alone = record with { Record = new EncodedRecord(OneValue, reader.Value.ToArray()) };
            row[slot] = SqlCodec.Decode(run.Host.WithTexts(plan.Table.Source.Database, plan.Table.Source.Table, alone).Record.Values.Span);
        }
        foreach (var (attribute, slot) in _computed) row[slot] = SqlCodec.Decode(run.Host.Scope.Compute(plan.Table.Definition, attribute, record.Record).Span);
        return row;
    }

    private int[] SlotsOf(Shape shape)
    {
        if (_slots.TryGetValue(shape, out var slots)) return slots;
        if (_slots.Count == MaxShapes) _slots.Clear();
        slots = [.. shape.Names.Select(name => plan.Table.Slots.GetValueOrDefault(name, -1))];
        return _slots[shape] = slots[..(slots.AsSpan().LastIndexOfAnyExcept(-1) + 1)];
    }
}
