namespace Harper.Core.Sql.Postgres;

/// <summary>What the functions of sequences do in one statement.</summary>
internal interface ISequenceCalls
{
    long Next(PgCatalog catalog, PgName[] sequence);

    /// <param name="isGiven">False: the value itself comes next.</param>
    long Set(PgCatalog catalog, PgName[] sequence, long value, bool isGiven);

    /// <param name="sequence">Null: the one from which the session has drawn last.</param>
    long Current(PgCatalog catalog, PgName[]? sequence);
}

/// <summary>The counters of sequences as a session sees them.</summary>
internal interface ISequenceCounters
{
    Constraints.SequenceCounter Of(PgSequence sequence);
}

/// <summary>Lowers <c>nextval</c>, <c>setval</c>, <c>currval</c> and <c>lastval</c>.</summary>
internal sealed class SequenceFunctions(PgScope scope)
{
    private readonly PgLowering _statement = scope.Statement;

    public static bool Has(string name) => name is "nextval" or "setval" or "currval" or "lastval";

    public Typed Lower(PgTerm.Function call)
    {
        // The name is looked up when the call runs, since a default is also computed where there is no catalog.
        Typed[] given = [.. call.Arguments.Select((argument, place) => scope.Lower(place == 0 ? WithoutCast(argument) : argument))];
        PgType[]? wanted = (call.Name, given.Length) switch
        {
            ("lastval", 0) => [],
            ("nextval" or "currval", 1) => [PgType.Text],
            ("setval", 2) => [PgType.Text, PgType.Int8],
            ("setval", 3) => [PgType.Text, PgType.Int8, PgType.Bool],
            _ => null,
        };
        Typed?[] arguments = [.. given.Zip(wanted ?? [], (value, type) => _statement.TryConvert(type == PgType.Text ? Named(value) : value, type))];
        if (wanted is null || arguments.Contains(null)) throw PgLowering.Undefined(call.At, call.Name, Array.ConvertAll(given, value => value.Type));

        return _statement.Volatile(
            call.At, call.Name, PgType.Int8, (values, context) => PgValue.Whole(Run(call.Name, values, context), PgType.Int8), [.. arguments.OfType<Typed>()]);
    }

    private static PgTerm WithoutCast(PgTerm name) => name is PgTerm.Cast { Value: PgTerm.Constant { Value: string } text } ? text : name;

    private Typed Named(Typed sequence) => sequence.Type == PgType.Unknown || sequence.Type.Category == 'S' ? sequence
        : _statement.Convert(_statement.Convert(sequence, PgType.Regclass, CastPlace.Explicit), PgType.Text, CastPlace.Explicit);

    private static long Run(string function, object?[] values, PgContext context)
    {
        var (catalog, calls) = (context.Catalog, context.Sequences ?? throw PgError.NotServed($"{function} in this place"));
        if (values is not [string name, ..]) return calls.Current(catalog, null);
        var path = Array.ConvertAll(PgNames.Split(name, '.'), part => new PgName(part));
        return function switch
        {
            "nextval" => calls.Next(catalog, path),
            "currval" => calls.Current(catalog, path),
            _ => calls.Set(catalog, path, PgValue.Long(values[1]!), values is not [_, _, false]),
        };
    }
}
