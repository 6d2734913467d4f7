using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>The first row of each of several readings of one table. Among them are the least and the greatest values that its aggregates ask for.</summary>
internal sealed class FirstRows(List<TablePlan> readings, int width, SqlRun run) : RowSource
{
    public override SourceColumn[] Columns { get; } = [.. readings[0].Table.Slots.Keys.Select(name => new SourceColumn(name))];

    public override long Estimate => readings.Count;

    public override IEnumerable<object?[]> Steps => readings.Select(object?[] (reading) =>
    {
        var (source, definition) = reading.Table;
        return ["read", $"{source.Database}.{source.Table}", $"{PlanText.Of(run.Host.Scope, source.Database, definition, reading.Query)}, one row"];
    });

    public override async IAsyncEnumerable<object?[]> ReadAsync()
    {
        string[] names = [.. Columns.Select(column => column.Name)];
        var values = RowFormula.Of(names.Select(name => new Field(0, 0, readings[0].Table.Slots[name], name, null)), new Formulas(run));
        foreach (var reading in readings)
        {
            await foreach (var row in SelectRows.Of(new SelectPlan([reading], null, null, names, values, false, [], 0, 1, width), run).ConfigureAwait(false))
                yield return row;
        }
    }
}
