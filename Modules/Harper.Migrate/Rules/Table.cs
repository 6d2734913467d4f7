namespace Harper.Migrate;

/// <param name="Type">The type as it is written in a cast.</param>
/// <param name="BaseType">The catalog name of the type, after resolving a domain and an array.</param>
internal sealed record Column(string Name, uint TypeId, string Type, string BaseType, bool IsArray, bool IsGenerated, bool IsKey)
{
    public string Sql => SqlText.Identifier(Name);
}

/// <param name="Name">The qualified name, quoted where SQL needs it.</param>
/// <param name="HasOtherKeys">Whether it has a second unique index, or an identity column outside its key.</param>
internal sealed record Table(uint Id, string Name, Column[] AllColumns, bool HasOtherKeys)
{
    /// <summary>The columns that are replicated. The target computes the others.</summary>
    public Column[] Columns { get; } = [.. AllColumns.Where(column => !column.IsGenerated)];

    /// <summary>The positions in <see cref="Columns"/> of the unique key that identifies a changed row. Empty if only the whole row does.</summary>
    public int[] Key => field ??= [.. Enumerable.Range(0, Columns.Length).Where(index => Columns[index].IsKey)];

    /// <summary>Whether UPDATE can assign the columns outside the key, to rows in any order.</summary>
    public bool AllowsUpdates => Key.Length > 0 && Key.Length < Columns.Length && !HasOtherKeys;

    public string CopyFrom => $"COPY {Name} ({SqlText.List(Columns)}) FROM STDIN";

    public string?[] KeyOf(string?[] row) => Array.ConvertAll(Key, index => row[index]);
}
