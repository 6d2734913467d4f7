using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>
/// The rows that a declared table has now. A table begins a new life when it is created, emptied or rewritten, and no row of an earlier life counts in it.
/// </summary>
/// <param name="Table">The name under which its rows are stored. A rename changes it when it commits.</param>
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

    /// <summary>Set in a published table if it began with the converted rows of its last life, and no other changes (ADR 70).</summary>
    public bool? IsRewrite { get; init; }

    /// <summary>
    /// The version at which it replaced a table whose writes cannot count for it. All nodes had stopped writing to that one (ADR 68). A truncation keeps
    /// the value. Null unless one of the two tables has local constraints.
    /// </summary>
    public double? ReplacedAt { get; init; }

    /// <summary>The version that first declared its name. It differs between two clusters that each had such a table before they were joined.</summary>
    public double Line { get; init; }

    /// <summary>The names that it has had, oldest first (ADR 43); null: it was never renamed.</summary>
    public ImmutableList<Rename>? Renames { get; init; }

    /// <summary>Only in an open transaction: the leader is to give the rows the name of their declaration.</summary>
    public bool? IsRenamePending { get; init; }

    /// <summary>The version of its latest rename; 0: it had none.</summary>
    internal double RenamedAt => Renames?[^1].At ?? 0;

    /// <summary>Outlasts renames. Tables that one transaction has created differ only by their first names.</summary>
    internal (double Began, string FirstName) Identity => (Began, Renames?[0].From ?? Table);

    /// <summary>The table or stage that has its rows until the open transaction commits; null: it has no stored rows.</summary>
    internal string? StoredIn => Began > 0 ? Table : Stage;

    /// <summary>The name under which its changes of a version were written. A peer that reads the log swaps only when it comes to that decision.</summary>
    public string NameAt(double version)
    {
        if (version >= Began && version < SwappedAt) return Stage!;
        for (var i = 0; i < Renames?.Count; i++)
            if (version < Renames[i].At) return Renames[i].From;
        return Table;
    }

    public TableLife RenamedTo(string name, double version) => name == Table
        ? this with { IsRenamePending = null }
        : this with { IsRenamePending = null, Table = name, Renames = (Renames ?? []).Add(new Rename(Table, version)) };

    /// <inheritdoc cref="FormerNames"/>
    public ImmutableDictionary<string, string?> Former { get; init; } = ImmutableDictionary<string, string?>.Empty;

    /// <summary>The keys of <see cref="Former"/> that it has from before a truncation. No stored row uses them, so a column may take one.</summary>
    public ImmutableList<string>? Inherited { get; init; }

    public TableLife Releasing(string column) =>
        Inherited?.Contains(column) == true ? this with { Former = Former.Remove(column), Inherited = Inherited.Remove(column) } : this;

    internal sealed record Rename(string From, double At);
}
