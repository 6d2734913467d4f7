namespace Harper.Core.Agreement;

/// <summary>PostgreSQL's modes of a table's lock. Its four modes of a row's lock exclude each other as four of these do. The numbers travel.</summary>
internal enum LockMode : byte
{
    AccessShare,
    RowShare,
    RowExclusive,
    ShareUpdateExclusive,
    Share,
    ShareRowExclusive,
    Exclusive,
    AccessExclusive,

    ForKeyShare = AccessShare,
    ForShare = RowShare,
    ForNoKeyUpdate = Exclusive,
    ForUpdate = AccessExclusive,
}

internal static class LockModes
{
    /// <summary>For each mode, the modes that it excludes. The lowest bit is <see cref="LockMode.AccessShare"/>.</summary>
    private static ReadOnlySpan<byte> Excluded => [0b1000_0000, 0b1100_0000, 0b1111_0000, 0b1111_1000, 0b1110_1100, 0b1111_1100, 0b1111_1110, 0b1111_1111];

    /// <summary>The modes that this one excludes, as a set that others can be added to with <c>|</c>.</summary>
    public static int Exclusions(this LockMode mode) => Excluded[(int)mode];

    public static bool IsAmong(this LockMode mode, int exclusions) => (exclusions & (1 << (int)mode)) != 0;

    public static bool Excludes(this LockMode mode, LockMode other) => other.IsAmong(mode.Exclusions());
}
