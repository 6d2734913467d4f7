using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Membership;

/// <summary>
/// Which tables of a database may pass in one direction. It has the form of the wire's subscription entries: all tables but the listed ones, or the listed ones
/// only.
/// </summary>
/// <param name="ByDefault">True: all tables but <paramref name="Tables"/> pass. False: only they pass.</param>
public sealed record TableFilter(bool ByDefault, ImmutableHashSet<TableName> Tables)
{
    public static readonly TableFilter All = new(true, []);
    public static readonly TableFilter None = new(false, []);

    public static TableFilter AllBut(IEnumerable<TableName> tables) => new(true, [.. tables]);

    public static TableFilter Only(IEnumerable<TableName> tables) => new(false, [.. tables]);

    /// <summary>The most names that this node keeps of a filter that another node states.</summary>
    public const int MaxNames = 1024;

    /// <summary>
    /// A filter with too many names counts as one that lets nothing pass. That does no harm: a node that seems to lack more tables asks for more.
    /// </summary>
    public TableFilter Bounded => Tables.Count > MaxNames ? None : this;

    public bool IsNone => !ByDefault && Tables.IsEmpty;

    /// <summary>This filter lets pass every table that the other one lets pass.</summary>
    public bool Includes(TableFilter other) => And(other) == other;

    /// <summary>A stage passes with its table. Declarations travel wherever a table does, and the receiver judges each by its subject.</summary>
    public bool Allows(TableName table) => Tables.IsEmpty ? ByDefault
        : !Schema.HiddenTables.Has(table) ? ByDefault != Tables.Contains(table)
        : Schema.HiddenTables.IsStage(table.Value) ? Allows(Schema.HiddenTables.TargetOf(table))
        : !IsNone;

    /// <summary>The tables that both let pass.</summary>
    public TableFilter And(TableFilter other) => (ByDefault, other.ByDefault) switch
    {
        (true, true) => new TableFilter(true, Tables.Union(other.Tables)),
        (false, false) => new TableFilter(false, Tables.Intersect(other.Tables)),
        (true, false) => new TableFilter(false, other.Tables.Except(Tables)),
        (false, true) => new TableFilter(false, Tables.Except(other.Tables)),
    };

    /// <summary>The tables that at least one of them lets pass.</summary>
    public TableFilter Or(TableFilter other) => (ByDefault, other.ByDefault) switch
    {
        (true, true) => new TableFilter(true, Tables.Intersect(other.Tables)),
        (false, false) => new TableFilter(false, Tables.Union(other.Tables)),
        (true, false) => new TableFilter(true, Tables.Except(other.Tables)),
        (false, true) => new TableFilter(true, other.Tables.Except(Tables)),
    };

    /// <summary>The tables that this one lets pass and the other does not.</summary>
    public TableFilter Without(TableFilter other) => And(new TableFilter(!other.ByDefault, other.Tables));

    public override string ToString() => (ByDefault, Tables.IsEmpty) switch
    {
        (true, true) => "all",
        (false, true) => "none",
        _ => (ByDefault ? "all but " : "only ") + string.Join(", ", Tables.Select(table => table.Value).Order(StringComparer.Ordinal)),
    };

    public bool Equals(TableFilter? other) => other is not null && ByDefault == other.ByDefault && Tables.SetEquals(other.Tables);

    public override int GetHashCode() => HashCode.Combine(ByDefault, Tables.Count);
}
