namespace Harper.Core.Sql.Functions;

/// <summary>A function or operator over single values.</summary>
/// <param name="Names">Its names, separated by blanks.</param>
/// <param name="Apply">Throws a FormatException for an argument that the statement got wrong. A value of a record that does not fit gives null.</param>
/// <param name="TakesNull">False: the result is null if any argument is.</param>
internal sealed record SqlFunction(string Names, int Least, int Most, Func<object?[], SqlRun, object?> Apply, bool TakesNull = false)
{
    public const int Many = 1000;

    private static readonly Dictionary<string, SqlFunction> ByName =
        ((SqlFunction[])[.. Operators.All, .. NumberFunctions.All, .. TextFunctions.All, .. DateFunctions.All, .. Local(GeoFunctions.All),
            .. CalendarFunctions.All, .. CommonFunctions.All, .. VectorFunctions.All, .. DecimalFunctions.All, .. KindFunctions.All,
            .. Local(WordFunctions.All)])
        .SelectMany(function => function.Names.Split(' ').Select(name => KeyValuePair.Create(name, function))).ToDictionary(StringComparer.Ordinal);

    /// <summary>The same for two numbers, without boxes. NaN: only <see cref="Apply"/> can tell.</summary>
    public Func<double, double, double>? OfNumbers { get; init; }

    /// <summary>The same for one or two cells that are not null. It returns a null cell where only <see cref="Apply"/> can tell.</summary>
    public Func<Cells.Cell, Cells.Cell, Cells.Cell>? OfCells { get; init; }

    /// <summary>Returns a cheaper call with the same result, or null. It runs after planning, so plans and indexes see the original.</summary>
    public Func<Syntax.Call, Syntax.Call?>? Specialize { get; init; }

    /// <summary>No value makes it fail. The planner knows that of the functions of the engine by their names.</summary>
    public bool NeverFails { get; init; }

    public Volatility Volatility { get; init; }

    public bool IsVolatile => Volatility == Volatility.Volatile;

    /// <summary>Null in the dialect of the operations API, whose functions take values of any type.</summary>
    public FunctionSignature? Signature { get; private init; }

    /// <summary>Equal for equal functions. It is the name of each call of a typed function.</summary>
    public string Id => Names;

    public Intrinsic Intrinsic { get; init; }

    /// <summary>It needs something that only the node of the statement has, so it is never pushed down to replicas.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Lets a condition on one column be tested in blocks; null: only <see cref="Apply"/> can tell.</summary>
    public Cells.AcceptedValues? Accepts { get; init; }

    public string Arity => ArityOf(Least, Most);

    public static string ArityOf(int least, int most) => least != most ? $"{least} to {most} arguments" : least == 1 ? "1 argument" : $"{least} arguments";

    public static SqlFunction Of(FunctionSignature signature, Func<object?[], SqlRun, object?> apply, bool takesNull = false) =>
        new(signature.ToString(), signature.Arguments.Length, signature.Arguments.Length, apply, takesNull) { Signature = signature };

    public static SqlFunction? Find(string name) => ByName.GetValueOrDefault(name);

    private static IEnumerable<SqlFunction> Local(IEnumerable<SqlFunction> functions) => functions.Select(one => one with { IsLocal = true });
}
