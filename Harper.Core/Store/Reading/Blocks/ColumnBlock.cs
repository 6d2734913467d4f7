namespace Harper.Core.Reading;

/// <summary>Some attributes of records that follow each other in a table. Nobody changes it.</summary>
/// <param name="Columns">One for each attribute that was asked for.</param>
/// <param name="RecordBytes">What the whole records take.</param>
internal sealed record ColumnBlock(int Rows, BlockColumn[] Columns, long RecordBytes)
{
    /// <summary>Stands for an attribute that a record does not have. No value begins with this byte.</summary>
    public const byte Absent = 0xC1;

    /// <summary>It was in memory before the scan came to it.</summary>
    public bool WasKept { get; init; }
}

/// <summary>Gives the records of a range of keys in blocks, in key order. The first and the last block may reach beyond the range.</summary>
internal interface IBlockCursor : IDisposable
{
    /// <summary>The key at which the next block begins; null: there is none.</summary>
    byte[]? Place { get; }

    /// <summary>Null: there are no more. A block may have no rows.</summary>
    ColumnBlock? Next();
}
