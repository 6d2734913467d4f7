using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Operations;

/// <summary>The index that an operation is about.</summary>
internal sealed record IndexArguments(DatabaseName Database, TableName Table, ImmutableArray<string> Attributes)
{
    public string Name => $"{Database}.{Table}({string.Join(", ", Attributes)})";

    public static IndexArguments Parse(OperationFields fields)
    {
        var check = new FieldCheck(fields);
        var (database, table) = (new DatabaseName(check.Database()), new TableName(check.RequiredName("table")));
        var list = fields.Element("attributes") ?? default;
        var isList = list.ValueKind == JsonValueKind.Array && list.EnumerateArray().All(name => name.ValueKind == JsonValueKind.String);
        if (!isList) check.Problem("'attributes' must be an array of attribute names");
        check.Throw();
        return new IndexArguments(database, table, [.. list.EnumerateArray().Select(name => name.GetString()!)]);
    }

    /// <summary>A single stored attribute gets its ordinary index.</summary>
    public SchemaEdit Creation(TableDefinition table)
    {
        if (Attributes is [var only] && table.Find(only) is not null) return new SchemaEdit.AddIndex(Table, only);
        var problem = IndexDeclarations.Problem(Attributes, name => table.Find(name) is not null, table.Derived)
            ?? (table.Indexes.Length >= DeclaredIndex.MaxOfTable && Find(table) is null
                ? $"a table has at most {DeclaredIndex.MaxOfTable} indexes over several attributes or computed ones; drop one" : null);
        return problem is null ? new SchemaEdit.WantIndex(Table, Attributes, IsWanted: true) : throw OperationError.Bad($"Cannot index {Name}: {problem}");
    }

    public SchemaEdit Removal(TableDefinition table)
    {
        if (Attributes is [var only] && table.Find(only) is { Indexed: true })
            throw OperationError.Bad($"The index {Name} cannot be dropped: that of a single stored attribute stays as long as the attribute");
        if (Find(table) is null) throw OperationError.NotFound($"The index {Name} does not exist");
        return IndexDeclarations.OfSchema(table).Exists(names => names.SequenceEqual(Attributes))
            ? throw OperationError.Bad($"The index {Name} is declared by a schema file: take it out there")
            : new SchemaEdit.WantIndex(Table, Attributes, IsWanted: false);
    }

    private DeclaredIndex? Find(TableDefinition table) => table.Indexes.FirstOrDefault(index => index.Attributes.SequenceEqual(Attributes));
}
