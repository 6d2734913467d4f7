using System.Text;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Rest;

/// <summary>Writes the types for the TypeScript client: one for the records of each table, as JSON shows them, and <c>Tables</c> for all paths.</summary>
internal sealed class TypeScriptTypes
{
    private const string Index = "Tables";

    /// <summary>The intersection lets <c>file?.name</c> compile for every form. A table may be named File, hence <c>globalThis</c>.</summary>
    private const string BlobForms = """
        { name?: string; contentType?: string; size?: number; tag?: string } & (
          | { name: string; contentType: string; size: number; tag: string } // an uploaded file
          | globalThis.File // a file that waits on this device
          | string | { contentType: string; base64: string } | { description: string } // a value that was not uploaded as a file
        )
        """;

    private readonly IReadOnlyList<DeclaredTable> _tables;
    private readonly HashSet<string> _taken = [Index];
    private readonly Dictionary<string, string> _names = [];
    private readonly Queue<Func<string>> _undeclared = new();

    private TypeScriptTypes(IReadOnlyList<DeclaredTable> tables) => _tables = tables;

    /// <summary>A table that is not exported gets a type only if a relationship leads to it.</summary>
    public static string Of(IReadOnlyList<DeclaredTable> tables) => new TypeScriptTypes(tables).Write();

    private string Write()
    {
        var served = _tables.Where(table => table.Spec.Exported).DistinctBy(PathOf).Select(table => (Table: table, Name: NameOf(table))).ToList();
        var text = new StringBuilder("// Written by `harper types` from the schema files. Run it again when they change.\n\n");
        text.Append(Interface(Index, served.Select(one => $"{Member(PathOf(one.Table))}: {Entry(one.Table.Spec, one.Name)}")));
        while (_undeclared.TryDequeue(out var declare)) text.Append('\n').Append(declare());
        return text.ToString();
    }

    private string Entry(TableSpec table, string name)
    {
        var defaults = AttributeDefaults.In(table.NestedTypes);
        var filled = table.Attributes.Where(attribute => IsFilled(attribute) || defaults.ContainsKey(attribute.Name))
            .Select(attribute => Quoted(attribute.Name));
        var derived = string.Concat(table.Derived.Items.Select(one => $" {Derived(table, one, mayLack: false)};"));
        var fields = FullTextFields.In(table.NestedTypes);
        var fullText = fields.Length == 0 ? "" : $"; fullText: {string.Join(" | ", fields.Select(field => Quoted(field.Name)))}";
        return $"{{ record: {name}; key: {Quoted(table.PrimaryKey)}; filled: {string.Join(" | ", filled)}; derived: {{{derived} }}{fullText} }}";
    }

    private string NameOf(DeclaredTable table) => Name($"{table.Database}/{table.Spec.Name}", table.Spec.Name.Value, name => Interface(
        name,
        table.Spec.Attributes.Select(attribute => Stored(table.Spec, attribute))
            .Concat(table.Spec.Derived.Items.Where(one => one.IsEnumerable).Select(one => Derived(table.Spec, one, mayLack: true)))));

    private string Stored(TableSpec table, AttributeDefinition attribute)
    {
        var plain = attribute.Type == AttributeTypes.Array ? $"[{attribute.Elements}]" : attribute.Type ?? "Any";
        return attribute.IsPrimaryKey && plain == "Any"
            ? $"{Member(attribute.Name)}: string | number"
            : Field(attribute.Name, FieldType.Of(table.NestedTypes, attribute.Name, plain) with { IsRequired = !attribute.Nullable || IsFilled(attribute) });
    }

    private string Derived(TableSpec table, DerivedAttribute attribute, bool mayLack)
    {
        if (attribute.Relationship is not { } to)
            return Field(attribute.Name, FieldType.Of(table.NestedTypes, attribute.Name, attribute.IsList ? $"[{attribute.Type}]" : attribute.Type));
        var related = _tables.FirstOrDefault(other => other.Database == to.Database && other.Spec.Name == to.Table) is { } found ? NameOf(found) : "unknown";
        return attribute.IsList ? $"{Member(attribute.Name)}{(mayLack ? "?" : "")}: {related}[]" : $"{Member(attribute.Name)}?: {related} | null";
    }

    private string Field(string name, FieldType type) => $"{Member(name)}{(type.IsRequired ? "" : "?")}: {OrNull(type)}";

    private string OrNull(FieldType type) => Spell(type) is var spelled && (type.IsRequired || spelled == "unknown") ? spelled : spelled + " | null";

    private string Spell(FieldType type) => type switch
    {
        { Element: { } element } => OrNull(element) is var inner && inner.Contains('|', StringComparison.Ordinal) ? $"({inner})[]" : inner + "[]",
        { Values: { } values } =>
            Name(ShapeOf(type, []), type.Name, name => $"export type {name} = {string.Join(" | ", values.Select(Quoted).DefaultIfEmpty("never"))};\n"),
        { Fields: { } fields } => Name(ShapeOf(type, []), type.Name, name => Interface(name, fields.Select(field => Field(field.Key, field.Value)))),
        { Name: "ID" or "String" or "Date" or "Bytes" } => "string",
        { Name: "Int" or "Long" or "Float" } => "number",
        { Name: "BigInt" } => "number | bigint",
        { Name: "Boolean" } => "boolean",
        { Name: "Blob" } => Name("Blob", "BlobValue", name => $"export type {name} = {BlobForms};\n"),
        _ => "unknown",
    };

    /// <summary>Two files may give one name to different types.</summary>
    private static string ShapeOf(FieldType type, HashSet<string> seen) =>
        type.Element is { } element ? $"[{ShapeOf(element, seen)} {element.IsRequired}]"
        : type.Fields is { } fields && seen.Add(type.Name)
            ? $"{type.Name}{{{string.Join(',', fields.Select(field => $"{field.Key} {ShapeOf(field.Value, seen)} {field.Value.IsRequired}"))}}}"
        : $"{type.Name}({string.Join(',', type.Values ?? [])})";

    /// <summary>Gives a type its name once, and has it declared later. A name begins with a capital, which no keyword does.</summary>
    private string Name(string identity, string wanted, Func<string, string> declare)
    {
        if (_names.TryGetValue(identity, out var known)) return known;
        var letters = string.Concat(wanted.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
        var stem = char.IsAsciiLetter(letters[0]) ? char.ToUpperInvariant(letters[0]) + letters[1..] : "T" + letters;
        var name = stem;
        for (var number = 2; !_taken.Add(name); number++) name = $"{stem}{number}";
        _undeclared.Enqueue(() => declare(name));
        return _names[identity] = name;
    }

    private static string Interface(string name, IEnumerable<string> members) =>
        $"export interface {name} {{\n{string.Concat(members.Select(member => $"  {member};\n"))}}}\n";

    private static bool IsFilled(AttributeDefinition attribute) => attribute.IsPrimaryKey || attribute.IsWriteTime;

    private static string PathOf(DeclaredTable table) => table.Spec.ExportPath ?? table.Spec.Name.Value;

    private static string Member(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_') ? name : Quoted(name);

    private static string Quoted(string text) => $"'{JsonEncodedText.Encode(text)}'";
}
