using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Harper.Core.Commit;
using Harper.Core.Operations;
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

    /// <summary>A block of more attributes would take megabytes.</summary>
    private const int MaxLanes = 256;

    private static readonly Shape OneValue = new(["value"]);

    private readonly string[] _names = [.. plan.Attributes.Select(attribute => attribute.Key)];
    private readonly int[] _slots = [.. plan.Attributes.Select(attribute => attribute.Value)];
    private readonly (DerivedAttribute Attribute, int Slot)[] _computed = plan.Table.Definition.Derived.Items.IsEmpty ? [] :
        [.. plan.Table.Definition.Derived.Items.Where(derived => plan.Table.Slots.ContainsKey(derived.Name)).Select(derived => (derived, plan.Table.Slots[derived.Name]))];

    /// <summary>The statement asks for all attributes, and records may have some that the table does not list.</summary>
    private readonly bool _mayLeaveOut = DynamicAttributes.WasFull(plan.Table.Definition) && plan.Attributes.Count() >= plan.Table.Definition.Attributes.Length;

    private readonly StepNote? _note = run.Notes?.Of(plan);

    /// <summary>For each attribute of a shape its slot or -1, up to the last attribute that has one.</summary>
    private Dictionary<Shape, int[]>? _slotsByShape;
    private (Shape? Shape, int[] Slots) _last;

    /// <summary>The record of the last row of a <see cref="Search(SearchQuery)"/>; valid until the next one is asked for.</summary>
    public VisibleRecord Record { get; private set; }

    /// <summary>How many records its searches gave, whether they passed the filter or not.</summary>
    public long Read { get; private set; }

    /// <summary>Null: all rows that pass the filter are needed.</summary>
    public StatementPart? Page { get; init; }

    /// <summary>How many rows will probably be enough; null: that is not known.</summary>
    public long? Wanted { get; init; }

    /// <inheritdoc cref="TablePlan.Carried"/>
    public int[] Carried => plan.Carried ?? _slots;

    public List<KeySieve> Sieves { get; } = [];

    /// <summary>Those of the left rows that wait for this reading. Only the rows with the same key need to keep their order then.</summary>
    public KeySieve[] KeysOfLeft { get; set; } = [];

    /// <summary>The rows that pass the filter.</summary>
    public IEnumerable<Task?> Rows() => Rows(blocks => blocks.Rows(row, Carried), rows => rows);

    /// <summary>Hands the same to one of two readers: in blocks of columns if much of the table is passed, or else one by one.</summary>
    public IEnumerable<Task?> Rows(Func<BlockFlow, IEnumerable<Task?>> ofBlocks, Func<IEnumerable<Task?>, IEnumerable<Task?>> ofRows)
    {
        KeySieve[] sieves = [.. KeysOfLeft, .. Sieves];
        if (Array.Exists(sieves, sieve => sieve.Keys.Count == 0)) return ofRows([]);
        if (plan.Table.Rows is not null) return ofRows(ComputedRows.Of(plan, row, sieves, run));
        if (plan.Table.Source.Uncommitted is null) return Committed(sieves, ofBlocks, ofRows);
        return ofRows(WithUncommitted(Committed(sieves, blocks => blocks.Rows(row, _slots), rows => rows), plan.Query, sieves));
    }

    private IEnumerable<Task?> WithUncommitted(IEnumerable<Task?> stored, SearchQuery query, KeySieve[] sieves)
    {
        if (plan.Table.Source.Uncommitted is not { } own) return stored;
        Read += own.CostOf(query.Condition);
        return own.MergeInto(stored, plan, query, row, record =>
        {
            Decode(new VisibleRecord(default, record, 0, null));
            return RowFlow.Passes(row, plan.Filter?.Cells, sieves);
        });
    }

    private IEnumerable<Task?> Committed(KeySieve[] sieves, Func<BlockFlow, IEnumerable<Task?>> ofBlocks, Func<IEnumerable<Task?>, IEnumerable<Task?>> ofRows)
    {
        if (SievedReads.Searches(plan, plan.TakesAnyOrder || plan.Query.AnyOrder ? sieves : KeysOfLeft) is { } searches)
            return ofRows(searches.SelectMany(search => Search(search, sieves, ofBlocks: null, rows => rows)));
        if (_computed.Length > 0 || _mayLeaveOut)
            return Search(SievedReads.OnHolders(plan, sieves).Query with { IsCounted = false }, sieves, ofBlocks: null, ofRows);
        return plan.OnHolders is { } work ? ofRows(work.Rows(plan, sieves, row, () => Stored(sieves, blocks => blocks.Rows(row, _slots), rows => rows)))
            : Stored(sieves, ofBlocks, ofRows);
    }

    /// <summary>The rows of a search that pass the filter.</summary>
    public IEnumerable<Task?> Search(SearchQuery query) => WithUncommitted(Search(query, [], ofBlocks: null, rows => rows), query, []);

    public void Close() => TableSizes.NoteFetched(plan, Read);

    private IEnumerable<Task?> Stored(KeySieve[] sieves, Func<BlockFlow, IEnumerable<Task?>> ofBlocks, Func<IEnumerable<Task?>, IEnumerable<Task?>> ofRows)
    {
        IEnumerable<Task?> Searched() => Search(QueryOf(sieves, Page), sieves, _names.Length <= MaxLanes ? ofBlocks : null, ofRows);
        var shares = ShareScan.Of(plan, sieves, Page, plan.OnHolders is null ? Carried : _slots, Wanted ?? plan.Query.Expected);
        return shares is null ? Searched() : shares.Rows(ofBlocks, Searched, Behind, row, run, _note);

        // A holder that chooses a page might choose among the records that the blocks have dealt with.
        IEnumerable<Task?> Behind() => Search(QueryOf(sieves, page: null), sieves, ofBlocks: null, rows => rows)
            .Where(wait => wait is not null || !shares.HasPassed(Record.Key.Span));
    }

    private SearchQuery QueryOf(KeySieve[] sieves, StatementPart? page)
    {
        // A filter that the search does not know may pass over any number of records.
        var expected = plan is { Filter: not null, Query.Condition: null, Query.Sort.IsEmpty: true } ? null : plan.Query.Expected;
        var narrowed = SievedReads.OnHolders(plan, sieves);
        var statement = page?.ForRecords ?? StatementPart.OfFilter(narrowed);

        // A search that only counts gives no record, and a count comes here where it hopes for blocks that it may not get.
        return narrowed.Query with { IsCounted = false, Needs = _names, Expected = expected, Statement = statement };
    }

    private IEnumerable<Task?> Search(
        SearchQuery query, KeySieve[] sieves, Func<BlockFlow, IEnumerable<Task?>>? ofBlocks, Func<IEnumerable<Task?>, IEnumerable<Task?>> ofRows)
    {
        var records = run.Host.SearchAsync(plan.Table.Source.Database, plan.Table.Source.Table, query).GetAsyncEnumerator();
        try
        {
            using var blocks = ofBlocks is null ? null : (records as ISqlSearch)?.InBlocks(_names);
            foreach (var wait in blocks is null ? ofRows(Decoded(records, query, sieves)) : ofBlocks!(FlowOf(blocks, sieves))) yield return wait;
        }
        finally
        {
            if (_note is not null && records is ISqlSearch { Report: var report }) _note.Read += Math.Max(report.RecordsRead, report.EntriesRead);
            RowFlow.Close(records);
        }
    }

    private IEnumerable<Task?> Decoded(IAsyncEnumerator<VisibleRecord> records, SearchQuery query, KeySieve[] sieves)
    {
        var filter = ReferenceEquals(query.Condition, plan.Query.Condition) && query.Condition is { IsExact: true } ? null : plan.Filter?.Cells;
        for (var lacking = query.Preferred?.Expected ?? long.MaxValue; ;)
        {
            if (run.NextRow() is { } pause) yield return pause;
            if (RowFlow.Pending(records.MoveNextAsync(), out var hasRecord) is { } moving)
            {
                yield return moving;
                hasRecord = moving.Result;
            }

            if (!hasRecord) yield break;
            Read++;
            Decode(Record = records.Current);
            if (!RowFlow.Passes(row, filter, sieves)) continue;
            if (_mayLeaveOut) RefuseUnlisted(Record.Record.Shape);
            yield return null;
            if (--lacking == 0 && records is ISqlSearch { IsInPreferredOrder: true }) yield break;
        }
    }

    private void RefuseUnlisted(Shape shape)
    {
        var table = plan.Table.Definition;
        if (shape.Names.FirstOrDefault(name => DynamicAttributes.IsUnlisted(table, name)) is { } unlisted)
            throw OperationError.Bad($"* would leave out '{unlisted}', because {table.Name} lists no more than {DynamicAttributes.MaxAttributes} attributes: "
                + "name the columns, add that one with create_attribute, or read whole records with a search");
    }

    private BlockFlow FlowOf(IBlockCursor blocks, KeySieve[] sieves)
    {
        ColumnBlock? last = null;
        var flow = new BlockFlow(Next, row.Length, run) { ReadsStore = () => last is not { WasKept: true } };
        flow.Where(plan.Filter, sieves);
        return flow;

        (ILaneSource, int)? Next()
        {
            run.Host.CheckDeadline();
            if ((last = blocks.Next()) is null) return null;
            _note?.Read += last.Rows;
            return (new ScannedLanes(last.Columns, _slots, value => WithTexts(default, value)), last.Rows);
        }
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
        row[slot] = cell.IsNumber || cell.Kind != CellKind.Boxed || !SqlCodec.HasBlob(cell.Boxed) ? cell : WithTexts(record, bytes[start..at]);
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
