namespace Harper.Core.Reading;

/// <summary>Shows a transaction of SQL or JavaScript a table with its own uncommitted writes.</summary>
internal static class WriteOverlay
{
    /// <summary>The stored rows that the transaction has not written, followed by those that it has written and not deleted.</summary>
    /// <param name="written">Each record as it will be, or null if it is deleted.</param>
    /// <param name="isWanted">The condition that has selected the stored rows, unless the caller tests it afterwards.</param>
    public static async IAsyncEnumerable<TRow> ScanAsync<TKey, TRecord, TRow>(
        IAsyncEnumerable<TRow> stored, Func<TRow, TKey> keyOf,
        IReadOnlyDictionary<TKey, TRecord?> written, Func<TRecord, TRow> rowOf, Func<TRecord, bool>? isWanted = null)
        where TRecord : struct
    {
        await foreach (var row in stored.ConfigureAwait(false))
            if (written.Count == 0 || !written.ContainsKey(keyOf(row))) yield return row;
        foreach (var own in written.Values)
            if (own is { } record && isWanted?.Invoke(record) != false) yield return rowOf(record);
    }
}
