namespace Harper.Migrate;

/// <summary>
/// The net effect of consecutive changes to a table, as rows to delete and then rows to insert. Unlike reordered updates, these cannot violate a unique
/// constraint that the source's order satisfied.
/// </summary>
internal sealed class NetChanges(Table table)
{
    // Without a key, a table can have equal rows, so they are counted.
    private readonly Dictionary<string, (string?[] Row, long Count)> _deleted = [], _inserted = [];

    public int Count => _deleted.Count + _inserted.Count;

    public IEnumerable<string?[]> Deleted => _deleted.Values.Select(entry => entry.Row);

    public IEnumerable<string?[]> Inserted => _inserted.Values.SelectMany(entry => Enumerable.Repeat(entry.Row, checked((int)entry.Count)));

    /// <summary>The pending row with the same key, if there is one.</summary>
    public string?[]? Find(string?[] row) => _inserted.GetValueOrDefault(IdentityOf(row)).Row;

    public void Insert(string?[] row) => Add(_inserted, IdentityOf(row), row);

    public void Delete(string?[] row)
    {
        var identity = IdentityOf(row);
        if (!Remove(_inserted, identity)) Add(_deleted, identity, row);
    }

    /// <summary>Removes and returns the rows that replace a row with the same key.</summary>
    public List<string?[]> TakeUpdates(Predicate<string?[]> isWanted)
    {
        var updates = _inserted.Where(entry => _deleted.ContainsKey(entry.Key) && isWanted(entry.Value.Row)).ToList();
        foreach (var (identity, _) in updates)
        {
            _inserted.Remove(identity);
            _deleted.Remove(identity);
        }

        return updates.ConvertAll(entry => entry.Value.Row);
    }

    /// <summary>Accounts for a row that the target has deleted. SQL cannot delete only one of several equal rows, so the others are inserted again.</summary>
    public void ConfirmDeleted(string?[] row)
    {
        if (!Remove(_deleted, IdentityOf(row))) Insert(row);
    }

    private static void Add(Dictionary<string, (string?[] Row, long Count)> rows, string identity, string?[] row) =>
        rows[identity] = (row, rows.GetValueOrDefault(identity).Count + 1);

    private static bool Remove(Dictionary<string, (string?[] Row, long Count)> rows, string identity)
    {
        if (!rows.Remove(identity, out var entry)) return false;
        if (entry.Count > 1) rows[identity] = (entry.Row, entry.Count - 1);
        return true;
    }

    private string IdentityOf(string?[] row) => table.Key switch
    {
        [] => SqlText.CopyLine(row),
        [var only] => row[only]!,
        _ => SqlText.CopyLine(table.KeyOf(row)),
    };
}
