using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>The rows of VALUES. One that has more than literals is a SELECT without a table.</summary>
internal sealed class ListedRows(ValuesList list, SelectScope scope) : RowSource
{
    private readonly List<RowSource?> _computed =
        list.Rows.ConvertAll(row => row.TrueForAll(value => value is Literal or Placeholder) ? null : Computing(row, scope));

    private SourceColumn[]? _columns;

    public override SourceColumn[] Columns => _columns ??= [.. list.Rows[0].Select((_, place) => list.Rows
        .Zip(_computed, (written, computed) => computed?.Columns[place]
            ?? new SourceColumn("", Time: ((written[place] as Placeholder)?.ToLiteral() ?? written[place]).Kind()))
        .Aggregate(new SourceColumn($"column{place + 1}", Time: TimeKind.Null), CombinedRows.Merged))];

    public override long Estimate => list.Rows.Count;

    public override IEnumerable<object?[]> Steps => _computed.SelectMany(row => row?.Steps ?? []);

    public static RowSource Computing(List<Expression> values, SelectScope scope) =>
        SelectBinder.RowsOf(new SelectStatement(values.ConvertAll(value => new SelectItem(value, "")), [], null), scope);

    public override async IAsyncEnumerable<object?[]> ReadAsync()
    {
        foreach (var (written, computed) in list.Rows.Zip(_computed))
        {
            if (computed is null) yield return [.. written.Select(value => value is Placeholder given ? given.Slot.Value : ((Literal)value).Value)];
            else await foreach (var row in computed.ReadAsync().ConfigureAwait(false)) yield return row;
        }
    }
}
