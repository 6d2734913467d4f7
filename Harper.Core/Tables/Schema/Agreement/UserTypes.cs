using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>A composite type or a domain (ADR 59).</summary>
internal abstract record TypeDeclaration(string Name) : Declaration(Name)
{
    internal override string RowKey => $"type/{Name}";
}

internal sealed record CompositeDeclaration(string Name, ImmutableArray<ColumnDeclaration> Attributes) : TypeDeclaration(Name)
{
    /// <summary>The highest number that an attribute has had.</summary>
    public int LastAttribute { get; init; }
}

/// <param name="BaseType">May be another domain.</param>
internal sealed record DomainDeclaration(string Name, ColumnType BaseType) : TypeDeclaration(Name)
{
    /// <summary>The column that the conditions of <see cref="Checks"/> read.</summary>
    public const string Value = "value";

    public bool IsRequired { get; init; }

    public string? Default { get; init; }

    public ImmutableArray<CheckDeclaration> Checks { get; init; } = [];
}

/// <summary>Finds the types that a schema defines: enums, domains, composite types, and the row types of tables and views.</summary>
internal static class UserTypes
{
    public static DomainDeclaration? Domain(this DatabaseSchema schema, string name) =>
        schema.Declared.GetValueOrDefault($"type/{name}") as DomainDeclaration;

    public static Declaration? FindType(this DatabaseSchema schema, string name) =>
        schema.Declared.GetValueOrDefault($"type/{name}") ?? schema.Enum(name) ?? schema.Table(name) ?? (Declaration?)schema.View(name);

    public static bool DefinesType(this Declaration declared) =>
        declared is TypeDeclaration or EnumDeclaration or ViewDeclaration or TableDeclaration { StagedAs: null };

    public static ColumnType AsType(this Declaration declared) => declared switch
    {
        EnumDeclaration labels => ColumnType.OfEnum(labels.Name, labels.Labels),
        DomainDeclaration domain => domain.BaseType with { Domain = domain.Name },
        _ => ColumnType.OfComposite(declared.Name, ColumnsOf(declared).Select(one => new CompositeField(one.Number, one.Name, one.Type))),
    };

    /// <summary>A domain counts as having one column, of its base type.</summary>
    public static ImmutableArray<ColumnDeclaration> ColumnsOf(Declaration declared) => declared switch
    {
        TableDeclaration table => table.Columns,
        ViewDeclaration view => view.Columns,
        CompositeDeclaration composite => composite.Attributes,
        DomainDeclaration domain => [new(DomainDeclaration.Value, domain.BaseType)],
        _ => [],
    };
}
