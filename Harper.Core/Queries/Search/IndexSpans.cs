using System.Collections.Immutable;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Search;

/// <summary>Ranges of one index that the SQL planner has derived from a statement's conditions.</summary>
/// <param name="Table">The definition for which they were derived.</param>
/// <param name="Index">Null for the primary key, and for the index of a single attribute.</param>
internal sealed record IndexSpans(TableDefinition Table, DeclaredIndex? Index, string Name, byte[] Prefix, ImmutableArray<Stretch> Ranges)
{
    /// <summary>The entries of the rows that have no key in the index, and so may match any condition.</summary>
    public Stretch? Unkeyed => Index is null ? null : new Stretch(Name, [.. Prefix, 0, 0], [.. Prefix, 0, 1], 1) { IsPoint = true, IsPartial = true };

    /// <summary>Whether a snapshot has the complete index. It may be older or newer than the definition that the statement was bound to.</summary>
    public bool ExistIn(TableDefinition table)
    {
        if (ReferenceEquals(table, Table)) return true;
        if (table.Id != Table.Id) return false;
        if (Prefix.Length == StoreKeys.TablePrefix) return true;
        return Index is null
            ? table.Attributes.Any(one => one.Indexed && one == Table.Find(one.Name) && StoreKeys.Attribute(table.Id, one.Id).SequenceEqual(Prefix))
            : table.Indexes.Contains(Index);
    }
}
