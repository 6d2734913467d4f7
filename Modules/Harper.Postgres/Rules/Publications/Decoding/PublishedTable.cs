using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>One version of a table, as the publications of a stream show it.</summary>
internal sealed class PublishedTable(TableDeclaration declaration, string prefix, ColumnDeclaration[] columns, PublishedOperations operations)
{
    public TableDeclaration Declaration => declaration;

    public string Schema => prefix is "" ? PgCatalog.PublicName : prefix[..^1];

    public string Name => declaration.Name[prefix.Length..];

    public ColumnDeclaration[] Columns => columns;

    public bool HasFullIdentity { get; } = NeedsFullIdentity(declaration);

    public ColumnDeclaration[] Identity { get; } = [.. IdentityOf(declaration)];

    public IndexDeclaration[] UniqueIndexes { get; } = [.. declaration.Indexes.Where(index => index.IsUnique)];

    /// <summary>Null if none of the publications includes the table.</summary>
    public static PublishedTable? Find(DatabaseSchema schema, string name, IEnumerable<string> publications)
    {
        if (schema.Table(name) is not { } table) return null;
        var including = publications.Select(schema.Publication).OfType<PublicationDeclaration>().Where(one => one.Includes(table, schema)).ToList();
        if (including is []) return null;
        var listed = including[0].ColumnsOf(table).ToArray();
        if (including.Exists(other => !other.ColumnsOf(table).SequenceEqual(listed)))
            throw PgError.Of(PgError.NotServedState, $"cannot use different column lists for table \"{name}\" in different publications");
        return new PublishedTable(table, schema.PrefixOf(name), listed, including.Aggregate(PublishedOperations.None, (all, one) => all | one.Operations));
    }

    /// <summary>The columns by which a subscriber finds a row.</summary>
    public static IEnumerable<ColumnDeclaration> IdentityOf(TableDeclaration table) => NeedsFullIdentity(table)
        ? table.Columns.Where(column => column.Generated is null)
        : table.PrimaryKey!.Parts.Select(part => table.Find(part.Column!)!);

    public static bool Differs(string column, in EncodedRecord before, in EncodedRecord after) =>
        !StoredValues.In(before, column).Span.SequenceEqual(StoredValues.In(after, column).Span);

    public bool Publishes(PublishedOperations operation) => operations.HasFlag(operation);

    /// <summary>PostgreSQL would refuse updates of a table without a usable key. Here the log always has the whole old row.</summary>
    private static bool NeedsFullIdentity(TableDeclaration table) => table.HasFullIdentity == true
        || table.PrimaryKey is not { Deferral: Deferral.NotDeferrable } key || key.Parts.Any(part => table.Find(part.Column!)!.Generated is not null);
}
