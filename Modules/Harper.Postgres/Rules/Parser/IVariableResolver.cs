namespace Harper.Core.Sql.Postgres;

/// <summary>What a name means if it is both a variable and a column.</summary>
internal enum VariableConflict { Error, UseVariable, UseColumn }

/// <summary>Turns the variables in the statements of a function into numbered parameters, while they are parsed.</summary>
internal interface IVariableResolver
{
    VariableConflict Conflict { get; }

    /// <summary>Returns a parameter, or null if the name is no variable. Where columns win, it may also return a field of a parameter.</summary>
    /// <remarks>Returning a <see cref="PgTerm.Named"/> lets columns win for this name alone.</remarks>
    /// <param name="isRow">The name is followed by <c>.*</c>.</param>
    PgTerm? Find(int at, PgName[] path, bool isRow);

    /// <summary>The parameter of the statement that holds the function's argument <c>$n</c>.</summary>
    int Renumber(int at, int argument) => argument;
}
