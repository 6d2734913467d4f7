using static Harper.Core.Sql.Postgres.PlStatement;

namespace Harper.Core.Sql.Postgres;

internal sealed partial class PlInterpreter
{
    private PlValue? _returned;

    private async ValueTask<PlStatement?> ReturnAsync(Return statement)
    {
        if (statement.Value is { } value) _returned = await EvaluateAsync(value).ConfigureAwait(false);
        return statement;
    }

    /// <summary>The value is cast after all blocks have ended, so no handler of this function catches a failed cast.</summary>
    private object? ResultOf(bool hasReturned)
    {
        if (call.Declaration.ReturnsSet) return null;
        if (call.Routine.Result == PgType.Void) return call.Declaration.IsProcedure ? null : "";
        if (hasReturned && _returned is { } value)
            return AsResult(value, call.Trigger is null ? "returned record type does not match expected record type"
                : "returned row structure does not match the structure of the triggering table");
        return call.Declaration.IsProcedure || call.Declaration.Outputs.Any() ? Outputs()
            : throw PgError.Of("2F005", $"control reached end of {(call.Trigger is null ? "function" : "trigger procedure")} without RETURN");
    }

    private object? Outputs()
    {
        List<PlValue> values = [];
        var (parameters, result) = (call.Declaration.Parameters, call.Routine.Result);
        for (var index = 0; index < parameters.Length; index++)
            if (parameters[index].IsOutput) values.Add(_frame[_program.Variables[index]]);
        const string Mismatch = "the record of an output parameter does not match its expected type";
        if (values is [var only] && !call.Declaration.IsProcedure) return AsResult(only, Mismatch);
        return values.Select((value, index) => AsResult(value, Mismatch, result.Fields[index].Type)).ToArray();
    }

    private object? AsResult(PlValue value, string mismatch, PgType? type = null)
    {
        type ??= call.Routine.Result;
        if (type.Form != PgForm.Record || value.Value is null) return Cast(value, type);
        if (value.Type.Form != PgForm.Record) throw PgError.Mismatch("cannot return non-composite value from function returning composite type");
        if (type == PgType.Record) throw PgError.NotServed("a result of type record without a column definition list", "use OUT parameters");
        PlRows.RequireStructure(value.Type, type, mismatch);
        return Cast(value, type);
    }

    private async ValueTask ReturnNextAsync(ReturnNext next)
    {
        var value = next.Value is null ? Outputs()
            : AsResult(await EvaluateAsync(next.Value).ConfigureAwait(false), "wrong record type supplied in RETURN NEXT");
        call.ReturnNext!(value ?? (call.Routine.Result.Form == PgForm.Record ? new object?[call.Routine.Result.Fields.Length] : null));
    }

    private async ValueTask ReturnQueryAsync(PlQuery query)
    {
        const string Mismatch = "structure of query does not match function result type";
        var isRow = call.Routine.Result.Form == PgForm.Record;
        var expected = isRow ? call.Routine.Result : PgType.RecordOf(("", call.Routine.Result));
        var result = await QueryAsync(query, row =>
        {
            var fields = (object?[])AsResult(row, Mismatch, expected)!;
            call.ReturnNext!(isRow ? fields : fields[0]);
            return true;
        }).ConfigureAwait(false);
        PlRows.RequireStructure(RowTypeOf(result), expected, Mismatch);
        _rowCount = result.Count;
        SetFound(result.Count > 0);
    }
}
