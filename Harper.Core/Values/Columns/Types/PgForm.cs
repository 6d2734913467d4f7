namespace Harper.Core.Sql.Postgres;

/// <summary>How the engine holds the values of a type. The PostgreSQL module has one codec for each form.</summary>
internal enum PgForm : byte
{
    Truth,

    /// <summary>A double, or a BigInteger beyond 2^53.</summary>
    Whole,
    Float,
    Numeric,
    Text,

    /// <summary>A text of hexadecimal digits, which has the order of its bytes.</summary>
    Bytes,

    /// <summary>The normalized text.</summary>
    Uuid,

    /// <summary>The text of the document.</summary>
    Json,

    /// <summary>Milliseconds since 1970, or since midnight, as a date, a double with microseconds, or a <see cref="PgFarTime"/>.</summary>
    Time,
    Interval,

    /// <summary>A <see cref="PgRankedText"/>.</summary>
    Ranked,
    List,
    Record,
}
