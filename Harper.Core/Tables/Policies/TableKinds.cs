namespace Harper.Core.Schema;

/// <summary>What sets a table apart from a plain one. Only policies and the code of a kind may ask for this.</summary>
[Flags]
internal enum TableKinds
{
    Plain = 0,
    Spread = 1,

    /// <summary>Spread, and this node has no rows for the records of others.</summary>
    Routed = 2,

    /// <summary>Spread, and its places are borders.</summary>
    Strict = 4,
    Agreed = 8,

    /// <summary>A plain table whose constraints need all rows on the writing node.</summary>
    LocalConstraints = 16,
}
