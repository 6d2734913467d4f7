using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>A function in FROM, as lists whose items are its rows.</summary>
internal sealed class CalledRows
{
    private readonly string _alias;

    /// <summary>Not null: the engine can count these rows without a list.</summary>
    private readonly Series? _series;

    public CalledRows(PgFrom.Function written, PgScope scope, string alias)
    {
        var (call, statement, columns) = (written.Call, scope.Statement, new List<PgOutput>());
        _alias = alias;
        PgType? rowType = null;
        foreach (var one in call is { Name: "unnest", Arguments: [_, _, ..] } ? call.Arguments.Select(list => call with { Arguments = [list] }) : [call])
        {
            Typed list;
            var routine = RoutineLowering.Find(one, scope);
            if (routine is not null)
                list = routine.AsRows(written);
            else if (BackendFunctions.IsOfSnapshot(one, "pg_snapshot_xip"))
                list = BackendFunctions.OpenTransactions(one.At, statement);
            else if (written.Definitions is not [])
                list = JsonRecords.Lower(written, scope);
            else if (PgFunction.Named(one.Name).Any(function => function.GivesRows) && Array.ConvertAll(one.Arguments, scope.Lower) is var arguments)
                list = one.Name == "generate_series" ? Counted(one.At, arguments, statement, out _series) : statement.Apply(one.At, one.Name, arguments);
            else
                list = scope.Lower(one) is var value ? Typed.Native(one.At, "[]", value.Type, value) : null!;
            var item = list.From(alias, Lowered.NameOf(Lists.Count), one.At);
            var name = one.Name.Contains("_array_elements") ? "value" : (ReferenceEquals(one, call) ? written.Alias : null) ?? one.Name;
            if (routine is not null) name = routine.OutputName ?? written.Alias ?? one.Path![^1].Value;
            var fields = routine is null || written.Definitions is [] ? FieldsOf(item)
                : FieldsOf(item).Zip(written.Definitions, (output, column) => Sized(output, column.Type.Sizes, statement));
            columns.AddRange(item.Type.Fields is [] && !one.IsProcedure ? [new PgOutput(name, item)] : fields);
            if (item.Type.IsComposite) rowType = item.Type;
            Lists.Add(list.Value);
        }

        if (written.IsNumbered) columns.Add(new PgOutput("ordinality", new Typed(new Column(call.At, [alias], MadeRows.Ordinal), PgType.Int8)));
        var named = PgNamespace.ColumnsOf(columns).Select(column => column with { RowType = rowType });
        (Names, _series) = (PgNamespace.Of(written, TermLowering.NameOf(call).Name, named), written.IsNumbered ? null : _series);

        // The name of a function with one column stands for that value, and not for a row.
        if (written.Definitions is [] && rowType is null && Names is { Columns: [var only], Tables: [{ Name: { } whole }] } && only.Name != whole)
            Names = Names with { Columns = [only, only with { Name = whole, IsHidden = true }] };
    }

    public List<Expression> Lists { get; } = [];

    public PgNamespace Names { get; }

    public static IEnumerable<PgOutput> FieldsOf(Typed row) => row.Type.Fields.Select((field, place) => new PgOutput(field.Name, row.Field(place)));

    /// <summary>The rows of a call that reads no table beside it.</summary>
    public TableSource Alone() => _series is not null ? Lowered.SourceOf(_series, _alias) with { Columns = [Lowered.NameOf(0)] }
        : Lowered.SourceOf(MadeRows.Expanded(new SelectStatement(Lowered.ItemsOf(Lists), [], null), Lists.Count, least: 0), _alias);

    /// <summary>Applies the type modifier of a column definition list, as in <c>AS t (price numeric(4, 2))</c>.</summary>
    private static PgOutput Sized(PgOutput column, int[] sizes, PgLowering statement)
    {
        if (sizes is []) return column;
        var fit = PgCasts.Sizing(column.Type, sizes, CastPlace.Assignment);
        return column with { Value = statement.Map($"fit {string.Join(' ', sizes)}", column.Value, column.Type, fit) };
    }

    private static Typed Counted(int at, Typed[] arguments, PgLowering statement, out Series? series)
    {
        var type = PgLowering.Choose(at, "generate_series", arguments).Result;
        series = null;
        if (!type.IsInteger) return statement.Apply(at, "generate_series", arguments);
        arguments = [.. arguments.Append(Typed.Of(at, 1d, type)).Take(3).Select(argument => statement.Convert(argument, type))];
        for (var index = type == PgType.Int4 ? 2 : 0; index < arguments.Length; index++) arguments[index] = statement.Pinned(arguments[index]);
        if (arguments[2].Value is Literal { Value: not 0d }
            && (type == PgType.Int4 || Array.TrueForAll(arguments, argument => argument.Value is Literal { Value: double })))
            series = new Series([.. arguments.Select(argument => argument.Value)]);

        // With constants alone the whole list would be computed now.
        return statement.Apply(at, "generate_series", Typed.Native(at, "COALESCE", type, arguments[0]), arguments[1], arguments[2]);
    }
}
