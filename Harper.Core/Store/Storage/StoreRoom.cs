namespace Harper.Core.Storage;

/// <summary>The room on the disk of a folder. It also tells when there is too little for more data.</summary>
/// <param name="Free">Bytes that may still be written.</param>
/// <param name="Total">Bytes of the whole disk.</param>
public readonly record struct StoreRoom(long Free, long Total)
{
    /// <summary>The room that a store needs to write out what it holds in memory.</summary>
    private const long MaxReserve = 64L << 20;

    /// <summary>How much room a file reserves while the disk is not full. Even if other programs fill the disk, the store has this much left.</summary>
    public long Reserve => Math.Min(MaxReserve, Total / 20);

    /// <summary>
    /// Whether more data is refused. To accept data again takes more room than to go on accepting it, so that a disk near the limit does not change its answer
    /// all the time.
    /// </summary>
    public bool IsFull(bool wasFull) => Free < (wasFull ? 3 * Reserve : Reserve);
}
