using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>What a condition requires of the columns of an index. Every row that passes the condition satisfies it.</summary>
internal abstract record IndexConstraint
{
    /// <summary>The last column that it restricts.</summary>
    public abstract int LastColumn { get; }

    /// <summary>Null if the condition restricts no column.</summary>
    public static IndexConstraint? Of(Expression condition, ColumnTests[] columns)
    {
        if (condition is Call { Name: "AND" or "OR" } junction)
        {
            var parts = junction.Arguments.Select(part => Of(part, columns)).OfType<IndexConstraint>().ToArray();
            if (junction.Name == "AND") return parts.Length == 0 ? null : new AllOf(parts);
            return parts.Length < junction.Arguments.Length ? null : new AnyOf(parts);
        }

        for (var column = 0; column < columns.Length; column++)
            if (columns[column].Of(condition) is { } allowed) return new OnColumn(column, allowed);
        return null;
    }

    /// <summary>The keys that a column can have, if the first columns have the given keys.</summary>
    public abstract KeySet KeysOf(int column, List<byte[]> first);

    internal sealed record OnColumn(int Column, AllowedKeys Allowed) : IndexConstraint
    {
        public override int LastColumn => Column;

        public override KeySet KeysOf(int column, List<byte[]> first) =>
            Column == column ? Allowed.Keys : Column < first.Count && !Allowed.Keys.Contains(first[Column]) ? KeySet.Empty : KeySet.All;
    }

    internal sealed record AllOf(IndexConstraint[] Parts) : IndexConstraint
    {
        public override int LastColumn { get; } = Parts.Length == 0 ? -1 : Parts.Max(part => part.LastColumn);

        public override KeySet KeysOf(int column, List<byte[]> first)
        {
            var keys = KeySet.All;
            for (var at = 0; at < Parts.Length && !keys.IsEmpty; at++) keys = keys.Intersect(Parts[at].KeysOf(column, first));
            return keys;
        }
    }

    internal sealed record AnyOf(IndexConstraint[] Parts) : IndexConstraint
    {
        public override int LastColumn { get; } = Parts.Max(part => part.LastColumn);

        public override KeySet KeysOf(int column, List<byte[]> first)
        {
            List<(byte[] Start, byte[] End)> ranges = [];
            foreach (var part in Parts)
            {
                var keys = part.KeysOf(column, first);
                if (keys == KeySet.All) return keys;
                ranges.AddRange(keys.Ranges);
            }

            return KeySet.Of(ranges);
        }
    }
}
