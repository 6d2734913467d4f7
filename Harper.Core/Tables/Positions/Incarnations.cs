namespace Harper.Core.Positions;

/// <summary>The meanings of an incarnation that names no life of a database. Most share one value, so the place tells them apart.</summary>
internal static class Incarnations
{
    /// <summary>Stored for a peer: what this node knew of it no longer holds, so this node copies from it before it streams.</summary>
    public static Guid Void => Guid.Empty;

    /// <summary>
    /// Stored for a peer that may have lost writes of this node. It becomes <see cref="Void"/> when the peer reports any write of this node, so an
    /// absent peer does not make this node count as stale.
    /// </summary>
    public static Guid Unchecked => Guid.AllBitsSet;

    /// <summary>As the source of a copy: the source is an original, and originals have no incarnations.</summary>
    public static Guid OfOriginal => Guid.Empty;

    /// <summary>Announced by a node: it does not have the database.</summary>
    public static Guid Absent => Guid.Empty;
}
