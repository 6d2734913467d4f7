using System.Text.Json;

namespace Harper.Core.Sql.Postgres;

/// <summary>Binds <c>jsonb_to_recordset</c> and its relatives, whose columns come from a column definition list.</summary>
internal static class JsonRecords
{
    /// <summary>Returns the list of rows.</summary>
    public static Typed Lower(PgFrom.Function written, PgScope scope)
    {
        var (call, statement) = (written.Call, scope.Statement);
        if (call.Name.Split('_') is not [("json" or "jsonb") and var json, "to", ("record" or "recordset") and var shape] || call.Arguments is not [var source])
            throw PgError.NotServed($"a column definition list for {call.Name}", "use jsonb_to_record or jsonb_to_recordset", call.At);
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

    private static object? ValueOf(JsonElement value, PgType type, PgContext context)
    {
        if (value.ValueKind == JsonValueKind.Null) return null;
        if (value.ValueKind != JsonValueKind.Array || type.Element is not { } element)
            return PgText.Parse(type.Form == PgForm.Json ? value.GetRawText() : PgJson.TextOf(value)!, type, context);
        if (value.EnumerateArray().FirstOrDefault().ValueKind == JsonValueKind.Array) throw PgError.NotServed("an array of several dimensions");
        return value.EnumerateArray().Select(item => ValueOf(item, element, context)).ToArray();
    }

    private sealed record RecordColumn(string Name, PgType Type, Func<object, object?> Sized)
    {
        public object? Read(JsonElement item, PgContext context) =>
            item.TryGetProperty(Name, out var member) && ValueOf(member, Type, context) is { } value ? Sized(value) : null;
    }
}
