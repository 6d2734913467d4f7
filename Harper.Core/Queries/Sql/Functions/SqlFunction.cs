namespace Harper.Core.Sql.Functions;

/// <summary>A function or operator over single values.</summary>
/// <param name="Names">Its names, separated by blanks.</param>
/// <param name="Apply">Throws a FormatException for an argument that the statement got wrong. A value of a record that does not fit gives null.</param>
/// <param name="TakesNull">False: the result is null if any argument is.</param>
internal sealed record SqlFunction(string Names, int Least, int Most, Func<object?[], SqlRun, object?> Apply, bool TakesNull = false)
{
    public const int Many = 1000;

    private static readonly Dictionary<string, SqlFunction> ByName =
        ((SqlFunction[])[.. Operators.All, .. NumberFunctions.All, .. TextFunctions.All, .. DateFunctions.All, .. GeoFunctions.All,
            .. CalendarFunctions.All, .. CommonFunctions.All, .. VectorFunctions.All, .. DecimalFunctions.All, .. KindFunctions.All, .. WordFunctions.All])
        .SelectMany(function => function.Names.Split(' ').Select(name => KeyValuePair.Create(name, function))).ToDictionary(StringComparer.Ordinal);

    /// <summary>The same for two numbers, without boxes. NaN: only <see cref="Apply"/> can tell.</summary>
    public Func<double, double, double>? OfNumbers { get; init; }

    /// <summary>No value makes it fail. The planner knows that of the functions of the engine by their names.</summary>
    public bool NeverFails { get; init; }

    /// <summary>Each call may give another result or have a side effect, so it is never folded, cached or moved.</summary>
    public bool IsVolatile { get; init; }

    /// <summary>Lets a condition on one column be tested in blocks; null: only <see cref="Apply"/> can tell.</summary>
    public Cells.AcceptedValues? Accepts { get; init; }

    public string Arity => ArityOf(Least, Most);

    public static string ArityOf(int least, int most) => least != most ? $"{least} to {most} arguments" : least == 1 ? "1 argument" : $"{least} arguments";

    public static SqlFunction? Find(string name) => ByName.GetValueOrDefault(name);
}
