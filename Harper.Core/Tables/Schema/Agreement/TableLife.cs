using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>
/// The rows that a declared table has now. A table begins a new life when it is created, emptied or rewritten, and no row of an earlier life counts in it.
/// </summary>
/// <param name="Table">The name under which its rows travel, which a life never changes.</param>
/// <param name="Key">The attribute that was the key of its rows when it began.</param>
/// <param name="Form">Stands for the columns with which it began. A write that was encoded for another form is refused.</param>
internal sealed record TableLife(string Table, string Key, int Form)
{
    /// <summary>That of a table which no transaction has taken yet.</summary>
    public static readonly TableLife None = new("", "", 0);

    /// <summary>No row of it has a lower version; 0: the leader will set it.</summary>
    public double Began { get; init; }

    /// <summary>The hidden table in which its first rows were gathered; null: it began empty.</summary>
    public string? Stage { get; init; }

    /// <summary>The version of the decision that made the <see cref="Stage"/> this table.</summary>
    public double SwappedAt { get; init; }

    /// <summary>The version that first declared its name. It differs between two clusters that each had such a table before they were joined.</summary>
    public double Line { get; init; }

    /// <summary>The name under which its changes of a version were written. A peer that reads the log swaps only when it comes to that decision.</summary>
    public string NameAt(double version) => version >= Began && version < SwappedAt ? Stage! : Table;

    /// <inheritdoc cref="FormerNames"/>
    public ImmutableDictionary<string, string?> Former { get; init; } = ImmutableDictionary<string, string?>.Empty;
}
