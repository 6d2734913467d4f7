using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Membership;

/// <summary>
/// What the plan needs to know of a database on this node: its name, and the tables that are declared to replicate even where the database does not (R-SEL-08).
/// </summary>
public sealed record LocalDatabase(DatabaseName Name, ImmutableHashSet<TableName> OptedIn)
{
    /// <summary>The strict tables, which take no filter on rows.</summary>
    internal ImmutableHashSet<TableName> Placed { get; init; } = [];

    /// <inheritdoc cref="Routing.SpreadFilter.Shared"/>
    internal ImmutableHashSet<TableName> Shared { get; init; } = [];

    public static LocalDatabase Of(DatabaseCatalog catalog) =>
        new(catalog.Database, [.. catalog.Tables.Values.Where(table => table.Replicate == true).Select(table => table.Name)])
        {
            Placed = [.. catalog.Tables.Values.Where(table => !table.Allows(TableFeature.RowFilter)).Select(table => table.Name)],
            Shared = Routing.SpreadFilter.Shared(catalog),
        };

    public bool Equals(LocalDatabase? other) =>
        other is not null && Name == other.Name && OptedIn.SetEquals(other.OptedIn) && Placed.SetEquals(other.Placed) && Shared.SetEquals(other.Shared);

    public override int GetHashCode() => Name.GetHashCode();
}
