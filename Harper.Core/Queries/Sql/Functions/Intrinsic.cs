namespace Harper.Core.Sql.Functions;

/// <summary>The typed functions whose meaning the planner or the executor knows.</summary>
internal enum Intrinsic : byte
{
    None,

    /// <summary>PostgreSQL's LIKE, in which a backslash escapes unless there is a third argument.</summary>
    Like,
    NotLike,
    ILike,
    Substring,

    /// <summary>Converts the stored value of a column to a value of its type.</summary>
    ReadColumn,
}
