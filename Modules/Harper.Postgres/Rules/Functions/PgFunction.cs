using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql.Postgres;

/// <summary>One form of a function or an operator.</summary>
/// <param name="Parameters">Names of types. <c>any</c> takes each, all <c>T</c> and <c>_T</c> share one, and <c>...</c> takes the rest.</param>
/// <param name="Apply">May give any .NET integer for a whole number or a time, and any sequence for an array.</param>
internal sealed record PgFunction(string Names, string[] Parameters, string Result, Func<PgArguments, object?> Apply)
{
    private const int MostChosen = 4096;

    private static readonly ConcurrentDictionary<Signature, PgChoice> Chosen = [];

    private static readonly ILookup<string, PgFunction> ByName = (
        from function in PgNumberFunctions.All.Concat(PgTextFunctions.All).Concat(PgPatterns.All).Concat(PgTimeFunctions.All).Concat(PgFormats.All)
            .Concat(PgNumberFormats.All).Concat(PgListFunctions.All).Concat(PgJsonFunctions.All).Concat(PgCatalogFunctions.All).Concat(PgUuidFunctions.All)
            .Concat(PgRegexFunctions.All).Concat(AsciiFunctions.All).Concat(PgNumericFunctions.All).Concat(PgPeriodFunctions.All)
            .Concat(MatrixFunctions.All).Concat(TimeTzFunctions.All).Concat(PgUtilityFunctions.All)
            .Concat(JsonRecords.Functions)
            .Concat(PgByteaFunctions.All).Concat(PgHashFunctions.All).Concat(PgJsonOutputFunctions.All).Concat(SubscriptAssignments.All)
            .Concat(PgInetFunctions.All).Concat(TextSearchFunctions.All).Concat(CitextFunctions.All)
        from name in function.Names.Split(' ')
        select (name, function)).ToLookup(pair => pair.name, pair => pair.function);

    public bool TakesNull { get; init; }

    /// <summary>By default a call is immutable, unless its types make it stable: see <see cref="VolatilityFor"/>.</summary>
    public Volatility? Volatility { get; init; }

    /// <inheritdoc cref="SqlFunction.IsLocal"/>
    public bool IsLocal { get; init; }

    /// <summary>It reads the session. A default may call it, but then only INSERT and UPDATE can compute that default.</summary>
    public bool ReadsSession { get; init; }

    public Intrinsic Intrinsic { get; init; }

    /// <summary>It gives a list, each item of which is a row.</summary>
    public bool GivesRows { get; init; }

    /// <summary>An untyped first argument does not select this form, because PostgreSQL finds such a call ambiguous.</summary>
    public bool NeedsTypedArgument { get; init; }

    /// <inheritdoc cref="SqlFunction.OfNumbers"/>
    public Func<double, double, double>? OfNumbers { get; init; }

    /// <inheritdoc cref="SqlFunction.NeverFails"/>
    public bool NeverFails { get; init; }

    /// <summary>The function of the engine that is the same, and that holders know too; null: there is none.</summary>
    public string? Native { get; init; }

    /// <param name="signature">Such as <c>text int4? > text</c>, where the second argument may be left out. Rows are <c>name:type name:type</c>.</param>
    public static PgFunction Strict(string names, string signature, Func<PgArguments, object?> apply) =>
        new(names, signature.Split('>')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries), signature.Split('>')[1].Trim(), apply);

    public static PgFunction Lax(string names, string signature, Func<PgArguments, object?> apply) => Strict(names, signature, apply) with { TakesNull = true };

    /// <summary>A strict function that has a result for all arguments.</summary>
    public static PgFunction Total(string names, string signature, Func<PgArguments, object?> apply) =>
        Strict(names, signature, apply) with { NeverFails = true };

    public static PgFunction Rows(string names, string signature, Func<PgArguments, object?> apply) =>
        Strict(names, signature, apply) with { GivesRows = true };

    public static IEnumerable<PgFunction> Named(string name) => ByName[name];

    /// <inheritdoc cref="ReadsSession"/>
    public static bool IsSessionReader(string name) => ByName[name].Any(function => function.ReadsSession);

    /// <summary>Chooses the form that needs the fewest conversions, and then the one that leads to preferred types; null: none fits.</summary>
    public static PgChoice? Choose(string name, PgType[] given)
    {
        // The types of enums and rows are made for each statement.
        if (given.Length is 0 or > 2 || !Array.TrueForAll(given, type => PgType.Find(type.Oid) == type)) return Sought(name, given);
        var call = new Signature(name, given[0], given.Length == 2 ? given[1] : null);
        if (!Chosen.TryGetValue(call, out var choice) && (choice = Sought(name, given)) is not null && Chosen.Count < MostChosen) Chosen[call] = choice;
        return choice;
    }

    /// <summary>A timestamptz is interpreted in the session's time zone, and an argument of any type may be printed.</summary>
    public Volatility VolatilityFor(FunctionSignature call)
    {
        if (Volatility is { } declared) return declared;
        var isPolymorphic = Array.Exists(Parameters, name => name.TrimEnd('?') is "any" or "..." or "T" or "_T");
        var isStable = call.Types.Any(type => type == PgType.Timestamptz || (isPolymorphic && type.HasStableText));
        return isStable ? Functions.Volatility.Stable : Functions.Volatility.Immutable;
    }

    private static PgChoice? Sought(string name, PgType[] given)
    {
        // Beside a known type, an operator first takes an unknown one for the same.
        if (!char.IsLetter(name[0]) && given is [var left, var right] && (left == PgType.Unknown) != (right == PgType.Unknown)
            && (left == PgType.Unknown ? right : left) is var known && Choose(name, [known, known]) is { Cost: 0 } same)
            return same;
        return ByName[name].Select(function => function.For(given, isOperator: !char.IsLetter(name[0]))).OfType<PgChoice>().MinBy(choice => choice.Cost);
    }

    private static int CostOf(PgType from, PgType to) =>
        from == to ? 0 : from == PgType.Unknown ? to == PgType.Text ? 1 : to.IsPreferred ? 2 : 3 : to.IsPreferred ? 80 : 100 + PgCasts.RankOf(to);

    private PgChoice? For(PgType[] given, bool isOperator)
    {
        if (given.Length < Parameters.Count(name => name[^1] is not ('?' or '.')) || (given.Length > Parameters.Length && Parameters is not [.., "..."]))
            return null;
        if (NeedsTypedArgument && given[0] == PgType.Unknown) return null;
        var names = given.Select((_, place) => Parameters[Math.Min(place, Parameters.Length - 1)].TrimEnd('?')).ToArray();
        if (PgCasts.Common(names.Zip(given, (name, type) => name == "T" ? type : name == "_T" ? type.Element : null).OfType<PgType>()) is not { } shared)
            return null;

        // An untyped array takes its type from an element beside it. For || it is a string instead.
        var hasElement = !isOperator && names.Zip(given).Any(pair => pair.First == "T" && pair.Second != PgType.Unknown);
        if (!hasElement && names.Contains("_T") && Array.TrueForAll(given, type => type.Element is null)) return null;
        var (types, cost) = (new PgType[given.Length], 0);
        foreach (var (place, from) in given.Index())
        {
            var isAny = names[place] is "any" or "...";
            var to = isAny ? from == PgType.Unknown ? PgType.Text : from : names[place] == "_T" && from.Element == shared ? from : TypeOf(names[place]);
            if (to is null || PgCasts.PlaceOf(from, to) != CastPlace.Implicit) return null;
            (types[place], cost) = (to, cost + (isAny ? 120 : names[place][^1] == 'T' ? 20 : CostOf(from, to)));
        }

        var result = Result.Contains(':') ? PgType.RecordOf([.. Result.Split(' ').Select(field => (field.Split(':')[0], TypeOf(field.Split(':')[1])!))])
            : TypeOf(Result);
        return result is null ? null : new PgChoice(this, types, result, cost);

        PgType? TypeOf(string name) => name == "T" ? shared : name == "_T" ? shared.ArrayOrNone : PgType.Find(name);
    }

    private sealed record Signature(string Name, PgType First, PgType? Second);
}

/// <summary>A function with the types that it takes and gives in one call.</summary>
internal sealed record PgChoice(PgFunction Function, PgType[] Types, PgType Result, int Cost)
{
    public object? Apply(object?[] values, SqlRun run)
    {
        try
        {
            if (NonFiniteMath.Applies(Function, values)) return NonFiniteMath.Apply(Function, values, Result);
            var result = Function.Apply(new PgArguments(values, Types, PgContext.Of(run), run));
            return Function.GivesRows && result is not null ? Listed(result, Result, run) : Held(result, Result, run);
        }
        catch (OverflowException)
        {
            throw PgError.OutOfRange(Result);
        }
    }

    private object? Held(object? result, PgType type, SqlRun run) => (result, type.Form) switch
    {
        (long micros, PgForm.Time) => PgTime.Value(micros),
        (int whole, _) => (double)whole,
        (long whole, _) => PgValue.Whole(whole, type),
        (Int128 whole, _) => PgValue.Whole(whole, type),
        (double number, PgForm.Float) when Function.Result[^1] != 'T' => PgValue.Narrowed(number, type),
        (not (null or PgMatrix), PgForm.List) => Listed(result, type.Element!, run),
        _ => result,
    };

    private object?[] Listed(object items, PgType type, SqlRun run) => [.. ((System.Collections.IEnumerable)items).Cast<object?>().Select(item =>
    {
        run.Make(SqlValue.Size(item));
        return Held(item, type, run);
    })];
}

/// <summary>The arguments of one call.</summary>
internal readonly record struct PgArguments(object?[] Values, PgType[] Types, PgContext Context, SqlRun Run)
{
    public int Count => Types.Length;

    public object? this[int place] => place < Count ? Values[place] : null;

    public string Text(int place, string otherwise = "") => this[place] is { } value ? PgValue.Text(value) : otherwise;

    public long Whole(int place, long otherwise = 0) => this[place] is { } value ? PgValue.Long(value) : otherwise;

    public double Float(int place) => PgValue.Float(Values[place]!);

    public PgNumeric Exact(int place) => (PgNumeric)Values[place]!;

    public long Time(int place) => PgTime.Of(Values[place]!);

    /// <summary>The zone in which an argument is shown.</summary>
    public PgZone Zone(int place) => Types[place] == PgType.Timestamptz ? Context.Zone : PgZone.Utc;

    public long Local(int place) => Zone(place).ToLocal(Time(place));

    public PgInterval Span(int place) => (PgInterval)Values[place]!;

    public object?[] List(int place) =>
        Values[place] is PgMatrix ? throw PgError.NotServed("an array of several dimensions in this function") : Elements(place);

    /// <summary>The elements of an array of any dimensions.</summary>
    public object?[] Elements(int place) => Values[place] is { } array ? PgMatrix.ElementsOf(array) : [];

    public JsonElement Json(int place) => PgJson.Parse(Text(place));

    public string? Shown(int place) => Values[place] is { } value ? PgText.Of(value, Types[place], Context) : null;

    public IEnumerable<int> From(int first) => Enumerable.Range(first, Count - first);
}
