namespace Harper.Core.Sql.Functions;

/// <summary>What the result of a function depends on besides its arguments, as in PostgreSQL.</summary>
internal enum Volatility : byte
{
    Immutable,

    /// <summary>It reads the session, the catalog or the time of the statement, so its result holds for one execution.</summary>
    Stable,

    /// <summary>Each call may give another result or have a side effect, so it is never folded, cached or moved.</summary>
    Volatile,
}
