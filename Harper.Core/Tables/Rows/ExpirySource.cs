namespace Harper.Core.Records;

/// <summary>Where the time of a row comes from (rule 10). The numbers are stored and sent, and the greater wins a comparison (rule 34).</summary>
internal enum ExpirySource : byte
{
    /// <summary>The table's expiration, or its lack of one. Times from originals and from version 0.1.0 count as such.</summary>
    Table = 0,

    /// <summary>The same, in a table with an <c>@expiresAt</c> field that holds no time in this record.</summary>
    EmptyField = 1,

    /// <summary>The record's <c>@expiresAt</c> field.</summary>
    Field = 2,

    /// <summary>The <c>expiresAt</c> of a write.</summary>
    Own = 3,
}
