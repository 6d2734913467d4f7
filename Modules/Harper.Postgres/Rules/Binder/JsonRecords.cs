using System.Text.Json;

namespace Harper.Core.Sql.Postgres;

/// <summary>Binds <c>jsonb_to_recordset</c> and its relatives, whose columns come from a column definition list.</summary>
internal static class JsonRecords
{
    public static IEnumerable<PgFunction> Functions => ((string[])["json", "jsonb"]).SelectMany(IEnumerable<PgFunction> (json) =>
    [
        PgFunction.Lax($"{json}_populate_record", $"T {json} > T", a => a[1] is null ? a[0] : Populated(a.Json(1), a)),
        PgFunction.Lax($"{json}_populate_recordset", $"T {json} > T", PopulatedSet) with { GivesRows = true },
    ]);

    public static bool Populates(string name) => name.Contains("_populate_record", StringComparison.Ordinal);

    /// <summary>A function sees only base types, so the domain of its first argument is applied to what it returns.</summary>
    public static Typed AsDomain(PgLowering statement, Typed populated, PgType domain, bool isSet)
    {
        if (!isSet) return DomainValues.Cast(statement, populated, domain, CastPlace.Assignment);
        return statement.Map("domain rows", populated, domain,
            (rows, context) => Array.ConvertAll((object?[])rows, row => DomainValues.Checked(row, domain, context)));
    }

    /// <summary>Returns the list of rows.</summary>
    public static Typed Lower(PgFrom.Function written, PgScope scope)
    {
        var (call, statement) = (written.Call, scope.Statement);
        if (call.Name.Split('_') is not [("json" or "jsonb") and var json, "to", ("record" or "recordset") and var shape] || call.Arguments is not [var source])
            throw PgError.NotServed($"a column definition list for {call.Name}", "use jsonb_to_record or jsonb_to_recordset", call.At);
        statement.Collected?.AddFeature($"the function {call.Name}");
        var columns = written.Definitions.ConvertAll(one => ColumnOf(one.Name, one.Type, statement.Context.Catalog));
        var type = PgType.RecordOf([.. columns.Select(column => (column.Name, column.Type))]);
        var document = statement.Convert(scope.Lower(source), PgType.Find(json)!);
        var name = $"{call.Name} {statement.NewName()}";
        if (shape == "recordset") return statement.Map(name, document, type, Rows);
        return Typed.Native(call.At, "[]", type, statement.Map(name, document, type, (text, context) => Row(PgJson.Parse((string)text), context)));

        object Rows(object text, PgContext context) =>
            Required(PgJson.Parse((string)text), JsonValueKind.Array).EnumerateArray().Select(object (item) => Row(item, context)).ToArray();

        object?[] Row(JsonElement item, PgContext context)
        {
            Required(item, JsonValueKind.Object);
            statement.Run.Make(8L * columns.Count);
            return [.. columns.Select(column => column.Read(item, context))];
        }

        JsonElement Required(JsonElement value, JsonValueKind kind) =>
            value.ValueKind == kind ? value : throw PgError.BadArgument($"{call.Name} expected a JSON {kind.ToString().ToLowerInvariant()}");
    }

    private static RecordColumn ColumnOf(string name, PgTerm.Cast written, PgCatalog catalog)
    {
        var type = PgColumnTypes.Resolved(written.Type, catalog, written.At);
        return new RecordColumn(name, type, written.Sizes is [] ? value => value : PgCasts.Sizing(type, written.Sizes, CastPlace.Assignment));
    }

    private static IEnumerable<object?[]> PopulatedSet(PgArguments a)
    {
        if (a[1] is null) return [];
        return a.Json(1) is { ValueKind: JsonValueKind.Array } list ? list.EnumerateArray().Select(item => Populated(item, a))
            : throw PgError.BadArgument("populating a set of records needs a JSON array");
    }

    private static object?[] Populated(JsonElement item, PgArguments a)
    {
        if (a.Types[0].Form != PgForm.Record) throw PgError.Mismatch("the first argument must be a row type");
        if (a.Types[0] == PgType.Record) throw PgError.NotServed("populating a record of unknown type", "use jsonb_to_record");
        return Populated(item, a.Types[0], a[0], a.Context);
    }

    /// <param name="defaults">The row that has the values of the fields which the object leaves out.</param>
    private static object?[] Populated(JsonElement item, PgType type, object? defaults, PgContext context)
    {
        if (item.ValueKind != JsonValueKind.Object) throw PgError.BadArgument("populating a record needs a JSON object");
        var row = defaults is object?[] given ? [.. given] : new object?[type.Fields.Length];
        foreach (var (index, field) in type.Fields.Index())
        {
            var value = item.TryGetProperty(field.Name, out var member) ? ValueOf(member, field.Type, context, row[index]) : row[index];
            row[index] = RowCasts.Input(value, type, index, context);
        }

        return row;
    }

    private static object? ValueOf(JsonElement value, PgType type, PgContext context, object? defaults = null)
    {
        if (type.HasDomain) return DomainValues.Checked(ValueOf(value, type.Base, context, defaults), type, context);
        if (value.ValueKind == JsonValueKind.Null) return null;
        if (type.Form == PgForm.Record && value.ValueKind != JsonValueKind.String) return Populated(value, type, defaults, context);
        if (value.ValueKind != JsonValueKind.Array || type.Element is not { } element)
            return PgText.Parse(type.Form == PgForm.Json ? value.GetRawText() : PgJson.TextOf(value)!, type, context);
        if (value.EnumerateArray().FirstOrDefault().ValueKind == JsonValueKind.Array)
        {
            return PgMatrix.Stack([.. value.EnumerateArray().Select(item => ValueOf(item, type, context))])
                ?? throw PgError.Of("22P02", "malformed JSON array");
        }

        return value.EnumerateArray().Select(item => ValueOf(item, element, context)).ToArray();
    }

    private sealed record RecordColumn(string Name, PgType Type, Func<object, object?> Sized)
    {
        public object? Read(JsonElement item, PgContext context) =>
            item.TryGetProperty(Name, out var member) && ValueOf(member, Type, context) is { } value ? Sized(value)
                : DomainValues.Checked(null, Type, context);
    }
}
