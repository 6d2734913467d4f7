using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Sql.Sharing;

/// <summary>Knows when all partners of a record lie on its own holders: their tables are placed alike, by the values that the join wants to be equal.</summary>
internal static class AlikeTables
{
    /// <summary>A routed table whose holders have the partners of its records in all the others; null: there is none.</summary>
    public static int? Leader(BoundTable[] tables, JoinConditions conditions)
    {
        var routed = Enumerable.Range(0, tables.Length).Where(table => tables[table].Definition.IsRouted).ToList();
        var leader = routed.FirstOrDefault(table => conditions.Kinds[table] == JoinKind.Inner, -1);
        if (leader < 0 || conditions.IsFixed) return null;
        for (HashSet<int> tied = [leader]; tied.Count < routed.Count;)
        {
            var further = from condition in conditions.Joining
                          from side in condition.Sides
                          where side is { Left: Field known, Right: Field other } && tied.Contains(known.Table) && Places(known) && Places(other)
                              && (condition.Owner ?? other.Table) == other.Table && AreAlike(LayoutOf(known), LayoutOf(other))
                              && (condition.Owner is not null || conditions.Kinds[other.Table] == JoinKind.Inner)
                          select ((Field)side.Right).Table;
            if (further.FirstOrDefault(table => !tied.Contains(table), -1) is not (>= 0 and var next)) return null;
            tied.Add(next);
        }

        return leader;

        Layout LayoutOf(Field field) => tables[field.Table].Definition.Routing!.Layout;
        bool Places(Field field) => tables[field.Table].Definition is { IsRouted: true } table && field.Name == (LayoutOf(field).Rule.By ?? table.PrimaryKey);
    }

    /// <summary>
    /// Whether each of these rows lies where its value says. One with a blob is on every node, and one whose value can be no key is placed by its own.
    /// </summary>
    /// <param name="block">Has the attribute that places the records, and their <see cref="HoldersColumn"/>.</param>
    public static bool AreInPlace(ColumnBlock block, double copies)
    {
        var key = new ByteBuilder();
        if (Array.Exists(((HoldersColumn)block.Columns[1]).Lists, list => list.Nodes.Length != copies)) return false;
        for (var row = 0; block.Columns[0] is StoredColumn values && row < block.Rows; row++)
        {
            var value = values[row].Span;
            if (value[0] is Token.Null or ColumnBlock.Absent or (>= Token.FixText and < Token.Null) or Token.Text8) continue;
            if (value.Length > RecordKey.MaxBytes || !KeyCodec.FromValue(value, key.Clear())) return false;
        }

        return true;
    }

    /// <summary>Within a place records are dealt by their keys, and a wish of a write outweighs the rule.</summary>
    private static bool AreAlike(Layout one, Layout other) => IsByValue(one) && IsByValue(other) && one.ConfiguredCopies == other.ConfiguredCopies
        && one.Nodes.Select(node => (node.Name, node.Shard)).SequenceEqual(other.Nodes.Select(node => (node.Name, node.Shard)))
        && one.Lost.SequenceEqual(other.Lost) && (one.Rule.Otherwise, other.Rule.Otherwise) switch
        {
            ({ } own, { } its) => own.Copies == its.Copies && own.Shard == its.Shard && own.Nodes.SequenceEqual(its.Nodes),
            var (own, its) => own == its,
        };

    private static bool IsByValue(Layout layout) => layout is { Wished: 0, IsEverywhere: false, IsStrict: false } && !layout.Rule.Places.Any();
}
