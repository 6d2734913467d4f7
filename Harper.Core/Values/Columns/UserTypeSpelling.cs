using System.Globalization;

namespace Harper.Core.Schema;

/// <summary>
/// The stored text of a composite type or domain, such as <c>domain(4:year7:integer)</c>. Each part has its length in front,
/// so nested types need no escapes.
/// </summary>
internal static class UserTypeSpelling
{
    private const string Domain = "domain(", Composite = "composite(";
    private const int MaxDepth = 64;

    public static bool Matches(string spelling) =>
        spelling.StartsWith(Domain, StringComparison.Ordinal) || spelling.StartsWith(Composite, StringComparison.Ordinal);

    public static string Of(ColumnType type)
    {
        if (type.Domain is { } domain) return Join(Domain, [domain, (type with { Domain = null }).Spelling]);
        if (type.IsArray) return type.Element.Spelling + "[]";
        var fields = type.Fields.SelectMany(field =>
            new[] { field.Number.ToString(CultureInfo.InvariantCulture), field.Name, field.Type.Spelling });
        return Join(Composite, fields.Prepend(type.CompositeName));
    }

    /// <summary>Returns null if the text is malformed.</summary>
    public static ColumnType? Parse(string spelling, int depth = 0)
    {
        if (!Matches(spelling)) return ColumnType.Parse(spelling);
        if (depth == MaxDepth) return null;
        if (spelling is [.. var element, '[', ']']) return Parse(element, depth + 1)?.Array;
        if (Split(spelling.AsSpan(spelling.IndexOf('(') + 1)) is not [var name, .. var parts]) return null;
        if (spelling.StartsWith(Domain, StringComparison.Ordinal))
            return parts is [var text] && Parse(text, depth + 1) is { } baseType ? baseType with { Domain = name } : null;
        List<CompositeField> fields = [];
        foreach (var field in parts.Chunk(3))
        {
            if (field.Length < 3 || !int.TryParse(field[0], CultureInfo.InvariantCulture, out var number)) return null;
            if (Parse(field[2], depth + 1) is not { } type) return null;
            fields.Add(new CompositeField(number, field[1], type));
        }

        return ColumnType.OfComposite(name, fields);
    }

    private static string Join(string start, IEnumerable<string> parts) =>
        start + string.Concat(parts.Select(part => $"{part.Length}:{part}")) + ")";

    private static List<string>? Split(ReadOnlySpan<char> rest)
    {
        List<string> parts = [];
        while (rest is not ")")
        {
            var start = rest.IndexOf(':') + 1;
            if (start == 0 || !int.TryParse(rest[..(start - 1)], NumberStyles.None, CultureInfo.InvariantCulture, out var length)) return null;
            if (length > rest.Length - start) return null;
            parts.Add(rest.Slice(start, length).ToString());
            rest = rest[(start + length)..];
        }

        return parts;
    }
}
