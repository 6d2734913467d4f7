using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>PostgreSQL's rules for the signature and the attributes of a routine.</summary>
internal static class RoutineSignatures
{
    private const int MaxParameters = 100;

    public static OperationError Invalid(string message) => PgError.Of("42P13", message);

    /// <param name="written">The type after RETURNS.</param>
    public static RoutineType ResultOf(RoutineDeclaration routine, RoutineType? written)
    {
        var outputs = routine.Outputs.ToList();
        if (outputs is []) return routine.IsProcedure ? new("void") : written ?? throw Invalid("function result type must be specified");
        var result = outputs is [var only] && !routine.IsProcedure ? only.Type : new("record");
        return written is null || written == result ? result : throw Invalid($"function result type must be {result.Name} because of OUT parameters");
    }

    public static void Check(RoutineDeclaration routine)
    {
        if (routine.Language is not ("sql" or "plpgsql")) throw PgError.NotServed($"the language {routine.Language}", "use sql or plpgsql");
        if (routine is { HasStandardBody: true, Language: not "sql" }) throw Invalid("inline SQL function body only valid for language SQL");
        if (routine is { IsProcedure: true } and not { SkipsNulls: false, Volatility: RoutineVolatility.Volatile, Cost: null, Parallel: "unsafe" })
            throw Invalid("invalid attribute in procedure definition");
        if (routine is { ReturnsSet: false, Rows: not null }) throw PgError.BadArgument("ROWS is not applicable when function does not return a set");
        if (routine is { ReturnsTrigger: true, Language: "sql" }) throw Invalid("SQL functions cannot return type trigger");
        if (routine is { ReturnsTrigger: true, Parameters: not [] }) throw Invalid("trigger functions cannot have declared arguments");
        if (routine.Inputs.Count() > MaxParameters) throw PgError.Of("54023", $"functions cannot have more than {MaxParameters} arguments");
        if (routine.Outputs.Select(output => output.Mode == ParameterMode.Table).Distinct().Count() > 1)
            throw PgError.Syntax("OUT and INOUT arguments aren't allowed in TABLE functions");
        CheckNames(routine.Inputs);
        CheckNames(routine.Outputs);
        CheckOrder(routine);
        var families = routine.Inputs.Where(input => input.Type.IsPolymorphic()).Select(input => input.Type.IsCompatibleFamily()).ToList();
        var results = routine.Outputs.Select(output => output.Type).Append(routine.Result);
        if (results.Any(type => type.IsPolymorphic() && !families.Contains(type.IsCompatibleFamily()))) throw Invalid("cannot determine result data type");
        if (routine.HasStandardBody && families is not []) throw Invalid("a function with an unquoted body cannot have polymorphic arguments");
    }

    /// <summary>Existing calls must keep their meaning.</summary>
    public static void CheckReplacement(RoutineDeclaration old, RoutineDeclaration routine)
    {
        if (old.IsProcedure != routine.IsProcedure) throw PgError.Of("42809", "cannot change routine kind");
        var hasSameColumns = old.Outputs.Select(one => (one.Name, one.Type)).SequenceEqual(routine.Outputs.Select(one => (one.Name, one.Type)));
        if (old.Result != routine.Result || old.ReturnsSet != routine.ReturnsSet || (old.Result.Name == "record" && !hasSameColumns))
            throw Invalid("cannot change return type of existing function");
        foreach (var (before, after) in old.Inputs.Zip(routine.Inputs))
        {
            if (before.Name is not "" && before.Name != after.Name) throw Invalid($"cannot change name of input parameter \"{before.Name}\"");
            if (before.Default is not null && after.Default is null) throw Invalid("cannot remove parameter defaults from existing function");
        }
    }

    private static void CheckNames(IEnumerable<RoutineParameter> parameters)
    {
        if (parameters.CountBy(one => one.Name).FirstOrDefault(name => name is { Key: not "", Value: > 1 }).Key is { } twice)
            throw Invalid($"parameter name \"{twice}\" used more than once");
    }

    private static void CheckOrder(RoutineDeclaration routine)
    {
        if (routine.Parameters.Any(one => one is { IsInput: false, Default: not null })) throw Invalid("only input parameters can have default values");
        RoutineParameter? previous = null;
        foreach (var parameter in routine.IsProcedure ? routine.Parameters : routine.Inputs)
        {
            var type = parameter.Type;
            if (previous?.Mode == ParameterMode.Variadic) throw Invalid("VARIADIC parameter must be the last input parameter");
            if (previous?.Default is not null && parameter.Default is null)
                throw Invalid("input parameters after one with a default value must also have defaults");
            if (parameter.Mode == ParameterMode.Variadic && !type.IsArray && !type.IsPolymorphicArray()) throw Invalid("VARIADIC parameter must be an array");
            if (!type.IsUserDefined && (type.Name is "trigger" or "void" or "unknown" || (type.Name == "record" && routine.Language == "sql")))
                throw Invalid($"this function cannot have arguments of type {type.Name}");
            previous = parameter;
        }
    }
}
