using Harper.Core.Schema;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>Finds what each source of a FROM stands for: a stored table that the role may read, a name from WITH, or rows of its own.</summary>
internal static class FromTables
{
    /// <summary>The key of rows that have none. The columns of a statement do not have this name.</summary>
    private const string RowNumber = "\0row";

    public static BoundTable[] Bind(List<TableSource> sources, SelectScope scope)
    {
        HashSet<string> names = [];
        BoundTable[] tables = [.. sources.Select(source => Bind(source, scope, isOnly: sources.Count == 1))];
        if (sources.Find(source =>
            source is { Rows: null } or { Alias: not null } && !names.Add(source.Alias ?? $"{source.Database}.{source.Table}")) is { } twice)
            throw scope.Run.Text.Invalid(twice.At, $"{twice.Alias ?? twice.Table.Value} names two tables: give each an alias of its own");
        return tables;
    }

    public static TableDefinition DefinitionOf(TableSource source, SourceColumn[] columns) => new()
    {
        Id = -1,
        Name = source.Table,
        PrimaryKey = RowNumber,
        Incarnation = Guid.Empty,
        Attributes = [.. columns.Select((column, place) => new AttributeDefinition(place, column.Name, column.Type))],
    };

    /// <summary>Gives the first columns other names.</summary>
    public static RowSource Named(RowSource rows, List<string> names, int at, SqlRun run)
    {
        var columns = rows.Columns;
        if (names.Count > columns.Length) throw run.Text.Invalid(at, $"{names.Count} columns are named, but there are only {columns.Length}");
        SourceColumn[] renamed = [.. columns.Select((column, place) => place < names.Count ? column with { Name = names[place] } : column)];
        return renamed.DistinctBy(column => column.Name).Count() == renamed.Length && !renamed.Any(column => column.Name.StartsWith('\0'))
            ? new RenamedRows(rows, renamed)
            : throw run.Text.Invalid(at, "each column needs a name of its own, which begins with no null character");
    }

    private static BoundTable Bind(TableSource source, SelectScope scope, bool isOnly)
    {
        if (source.Rows is Provided { AsTable: { } asTable } && asTable() is { } table)
            source = table with { At = source.At, Join = source.Join, On = source.On, Using = source.Using };
        var common = source is { Rows: null, HasDatabase: false } ? scope.Common.GetValueOrDefault(source.Table.Value)?.For(source, scope) : null;
        if ((common ?? RowsOf(source, scope, isOnly)) is not { } rows)
        {
            scope.State.Tables.Add(new BoundTable(source, scope.Run.Host.Scope.Table(source.Database, source.Table)));
            return scope.State.Tables[^1];
        }
        rows = Named(rows, source.Columns, source.At, scope.Run);
        return new BoundTable(source, DefinitionOf(source, rows.Columns)) { Rows = rows };
    }

    private static RowSource? RowsOf(TableSource source, SelectScope scope, bool isOnly)
    {
        var (uses, inner) = (scope.Outer?.Uses, scope with { Recurring = null });
        var volatileCalls = scope.State.VolatileCalls;
        var rows = source.Rows switch
        {
            Derived derived => SelectBinder.RowsOf(derived.Query, inner),
            Compound compound => scope.Recurring?.Rounds(compound, scope) ?? CombinedRows.Bind(compound.Parts, inner),
            ValuesList values => new ListedRows(values, inner),
            Provided provided => provided.Bind(inner),
            Series series => new SeriesRows(source.At, series, inner),
            _ when source.Database.Value is "information_schema" or "INFORMATION_SCHEMA" => scope.Run.Host.Node.InformationSchema(source),
            _ => null,
        };

        // Each run of a subquery evaluates volatile rows again. A join may read its source twice in one run, and so keeps them.
        var isVolatile = isOnly && scope.Outer is not null && scope.State.VolatileCalls > volatileCalls;
        return rows is null || isVolatile || scope.Outer?.Uses != uses ? rows : new KeptRows(rows, scope.State);
    }

    private sealed class RenamedRows(RowSource rows, SourceColumn[] columns) : RowSource
    {
        public override SourceColumn[] Columns => columns;

        public override long Estimate => rows.Estimate;

        public override double Records => rows.Records;

        public override IEnumerable<object?[]> Steps => rows.Steps;

        public override IEnumerable<object?[]> StepsFor(int[] slots, RowWish wish) => rows.StepsFor(slots, wish);

        public override IEnumerable<object?> Coming(int column, int most) => rows.Coming(column, most);

        public override double Values(int column) => rows.Values(column);

        public override IAsyncEnumerable<object?[]> ReadAsync() => rows.ReadAsync();

        public override IEnumerable<Task?> Read(Cell[] row, int[] slots, RowWish? wish) => rows.Read(row, slots, wish);
    }
}
