namespace Harper.Core.Schema;

/// <summary>The backfill of one index on this node (ADR 43). Only the writer changes it. Any thread may read its progress.</summary>
/// <param name="id">That of a <see cref="DeclaredIndex"/> or of an attribute.</param>
internal sealed class IndexBuild(int id, bool isDeclared)
{
    public int Id => id;

    public bool IsDeclared => isDeclared;

    /// <summary>The primary key at which the next slice starts.</summary>
    public byte[] NextKey { get; set; } = [];

    public long RowsDone { get; set; }

    /// <summary>How many slices have succeeded since the database was opened.</summary>
    public long Slices { get; set; }

    /// <summary>Every stored row has its entries.</summary>
    public bool IsComplete { get; set; }

    /// <summary>False: the group that declares the index may still roll it back.</summary>
    public bool IsCommitted { get; set; }

    /// <summary>The commit that ran its last slice; 0: none has since the database was opened.</summary>
    public long LastSlice { get; set; }

    /// <summary>Null if no session of this node waits for it.</summary>
    public IndexBuildOwner? Owner { get; set; }

    public bool IsOf(AttributeDefinition attribute) => !isDeclared && attribute.Id == id;

    public bool IsOf(DeclaredIndex index) => isDeclared && index.Id == id;

    /// <summary>The index in a definition; null: it was dropped. That of a single attribute has no id.</summary>
    public DeclaredIndex? IndexIn(TableDefinition table)
    {
        if (isDeclared) return table.WithAllIndexes.Indexes.FirstOrDefault(IsOf);
        return table.WithAllIndexes.Attributes.FirstOrDefault(IsOf) is { Indexed: true } attribute ? DeclaredIndex.Of([attribute.Name]) : null;
    }
}

/// <summary>The SQL session that waits for an index build.</summary>
internal sealed record IndexBuildOwner(int ProcessId, bool IsConcurrent);
