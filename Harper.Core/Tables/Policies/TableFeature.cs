namespace Harper.Core.Schema;

/// <summary>What some kind of table lacks. <see cref="Exclusions"/> says which kind, and why.</summary>
internal enum TableFeature
{
    LocalDelete,
    ShortWay,
    ShortRestWrite,
    EarlyReads,
    IndexAlone,
    BlockScan,
    RowFilter,
    Will,
    StoredKeys,
}
