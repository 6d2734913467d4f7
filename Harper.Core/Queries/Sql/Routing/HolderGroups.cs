using Harper.Core.Records;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Sharing;

/// <summary>The groups of a <see cref="StatementPart"/> on a holder, which it writes as <see cref="PartialGroups"/> reads them.</summary>
internal sealed class HolderGroups
{
    private readonly StatementPart _part;
    private readonly ByteBuilder _written = new(1024);

    /// <param name="width">The slots of the rows that go into the groups.</param>
    /// <param name="further">Slots of its first row that a group keeps, though they do not travel.</param>
    public HolderGroups(StatementPart part, int width, int[] further, SqlRun run)
    {
        var formulas = new Formulas(run);
        var (key, aggregates) = (RowFormula.Of(part.Keys, formulas), part.Aggregates.Select((call, place) =>
            new AggregatePlan(width + place, RowFormula.Of(call.Arguments[0], formulas), Aggregates.Of(call, run)) { Call = call }).ToArray());
        int[] shown = [.. part.Fields.Select(field => field.Slot).Union(key.SelectMany(each => each.Slots)).Union(further)];
        (_part, Row, Plan) = (part, new Cell[width + aggregates.Length + 1], new GroupPlan(key, aggregates, Having: null) { Shown = shown });
        Grouped = new GroupedRows(RowFormula.CellsOf(key), aggregates, Row, run) { AnyOrder = true, Shown = shown, GivesStates = true };
    }

    public GroupPlan Plan { get; }

    public GroupedRows Grouped { get; }

    /// <summary>Has the row that is taken in, and then the group that is given.</summary>
    public Cell[] Row { get; }

    public ReadOnlyMemory<byte> Written => _written.WrittenMemory;

    /// <summary>Writes the group that was last given.</summary>
    /// <param name="first">The key of its first record.</param>
    public void Write(ReadOnlySpan<byte> first) => PartialGroups.Write(
        new StoredWriter(_written), first, Plan.Key.Select(key => key.Cells.Of(Row).AsStored()).Concat(_part.Fields.Select(field => Row[field.Slot])),
        Plan.Aggregates.Select(aggregate => ((object? Value, long Count))Row[aggregate.Slot].Box()!));
}
