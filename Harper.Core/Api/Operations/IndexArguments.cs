using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Operations;

/// <summary>The index that an operation is about.</summary>
internal sealed record IndexArguments(DatabaseName Database, TableName Table, DeclaredIndex Index)
{
    /// <summary>Stands in place of <c>attributes</c>, so that a node of an earlier version refuses the operation and builds no other index.</summary>
    private const string FullText = "full_text";

    public string Name => $"{Database}.{Table}({(Index.IsOfWords ? "words of " : "")}{string.Join(", ", Index.Attributes)})";

    public static IndexArguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var (database, table) = (new DatabaseName(check.Database()), new TableName(check.RequiredName("table")));
        var member = Has(FullText) ? FullText : "attributes";
        if (Has(FullText) && Has("attributes")) check.Problem($"an index has either 'attributes' or '{FullText}'");
        var list = fields.Element(member) ?? default;
        var isList = list.ValueKind == JsonValueKind.Array && list.EnumerateArray().All(name => name.ValueKind == JsonValueKind.String);
        if (!isList) check.Problem($"'{member}' must be an array of attribute names");
        check.Throw();
        return new IndexArguments(database, table, DeclaredIndex.Of([.. list.EnumerateArray().Select(name => name.GetString()!)], member == FullText));

        bool Has(string name) => fields.Element(name) is { ValueKind: not JsonValueKind.Null };
    }

    /// <summary>A single stored attribute gets its ordinary index.</summary>
    public SchemaEdit Creation(TableDefinition table)
    {
        if (Index is { IsOfWords: false, Attributes: [var only] } && table.Find(only) is not null) return new SchemaEdit.AddIndex(Table, only);
        var problem = IndexDeclarations.Problem(table, Index)
            ?? (table.WithAllIndexes.Indexes.Count(index => !index.IsInternal) >= DeclaredIndex.MaxOfTable && Find(table) is null
                ? $"a table has at most {DeclaredIndex.MaxOfTable} indexes over several attributes, computed ones or words; drop one" : null);
        return problem is null ? new SchemaEdit.WantIndex(Table, Index, IsWanted: true) : throw OperationError.Bad($"Cannot index {Name}: {problem}");
    }

    public SchemaEdit Removal(TableDefinition table)
    {
        if (AttributeIn(table) is { IsUnique: false } attribute && table.Builds.Any(build => build.IsOf(attribute)))
            return new SchemaEdit.WantIndex(Table, Index, IsWanted: false);
        if (AttributeIn(table) is { Indexed: true })
            throw OperationError.Bad($"The index {Name} cannot be dropped: that of a single stored attribute stays as long as the attribute");
        if (Find(table) is null) throw OperationError.NotFound($"The index {Name} does not exist");
        return IndexDeclarations.OfSchema(table).Exists(Index.IsSameAs)
            ? throw OperationError.Bad($"The index {Name} is declared by a schema file: take it out there")
            : new SchemaEdit.WantIndex(Table, Index, IsWanted: false);
    }

    private AttributeDefinition? AttributeIn(TableDefinition table) =>
        Index is { IsOfWords: false, Attributes: [var only] } ? table.WithAllIndexes.Find(only) : null;

    private DeclaredIndex? Find(TableDefinition table) => table.WithAllIndexes.Indexes.FirstOrDefault(Index.IsSameAs);
}
