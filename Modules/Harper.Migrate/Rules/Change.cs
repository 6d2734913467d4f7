namespace Harper.Migrate;

/// <summary>A message of the replication stream. Values are in their text format.</summary>
internal abstract record Change
{
    private const int ObjectBytes = 32;

    /// <summary>An estimate of the memory that the message holds.</summary>
    public virtual long Bytes => ObjectBytes;

    /// <param name="Time">When the source committed the transaction.</param>
    public sealed record Begin(DateTime Time) : Change;

    public sealed record Commit(ulong End) : Change;

    public sealed record Truncate(Table[] Tables) : Change;

    /// <param name="Old">Has at least the replica identity. Null for an insert.</param>
    /// <param name="New">Null for a delete.</param>
    /// <param name="Unchanged">The positions of the TOAST values that <paramref name="New"/> lacks.</param>
    public sealed record Row(Table Table, string?[]? Old, string?[]? New, int[] Unchanged) : Change
    {
        public override long Bytes => BytesOf(New) + (Old == New ? 0 : BytesOf(Old));

        private static long BytesOf(string?[]? row) => ObjectBytes + (row?.Sum(value => ObjectBytes + (2L * (value?.Length ?? 0))) ?? 0);
    }
}
