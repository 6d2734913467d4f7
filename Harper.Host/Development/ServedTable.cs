using System.Text.Json;
using Harper.Core.Schema;
using Harper.Host.CommandLine;

namespace Harper.Host.Development;

/// <summary>The table of a new application.</summary>
/// <param name="Fields">The lines of its type in the schema.</param>
/// <param name="Columns">The columns of the page, each as <c>name:Type</c>.</param>
/// <param name="Sort">The order of the page: the last change first, or by key if no index has the times.</param>
internal sealed record ServedTable(string Name, string Key, IReadOnlyList<string> Fields, IReadOnlyList<string> Columns, string Sort)
{
    public static readonly ServedTable Notes = new(
        "Note", "id", ["id: ID @primaryKey", "text: String", "topic: String @indexed", "owner: String @indexed"],
        ["id:ID", "text:String", "topic:String", "owner:String"], "id");

    /// <summary>Asks the node that commands call.</summary>
    public static async Task<ServedTable> OfNodeAsync(string table, CancellationToken cancellation)
    {
        try
        {
            using var client = NodeClient.Connect((string?)null);
            return Of(await client.RunAsync(new { operation = "describe_table", database = "data", table }, cancellation).ConfigureAwait(false));
        }
        catch (CommandFailure failure)
        {
            throw new CommandFailure($"--table takes the table's key and types from a node: {failure.Message}");
        }
    }

    /// <summary>Declares what the table has already, with the types that an import has found. Attributes without a type need no line.</summary>
    /// <param name="description">The answer of <c>describe_table</c>.</param>
    public static ServedTable Of(JsonElement description)
    {
        var (name, key) = (description.GetProperty("name").ToString(), description.GetProperty("primary_key").ToString());
        string[] rules = ["expiration", "residency", "sealed", "indexes", "full_text_indexes", "replicate", "consistency", "read_leases", "rows"];
        if (Array.Find(rules, rule => Says(description, rule)) is { } own)
            throw new CommandFailure($"the table {name} has rules of its own ({own}), which a schema without them would change: write its schema by hand");
        var (fields, columns, sort) = (new List<string>(), new List<string>(), key);
        foreach (var attribute in description.GetProperty("attributes").EnumerateArray())
        {
            var field = attribute.GetProperty("attribute").ToString();
            var type = attribute.TryGetProperty("elements", out var elements) ? $"[{elements}]"
                : attribute.TryGetProperty("type", out var one) ? $"{one}"
                // An attribute whose name cannot stand in a schema keeps its unchecked type without a line.
                : attribute.TryGetProperty(UncheckedTypes.Field, out var found) && IsName(field) ? $"{found}" : null;
            var isTimeOfChange = field == "__updatedtime__" || Says(attribute, "assigned_updated_time");
            if (isTimeOfChange && IsName(field) && Says(attribute, "indexed")) sort = "-" + field;
            if (field != key && field.StartsWith("__", StringComparison.Ordinal)) continue;
            if (IsName(field)) columns.Add($"{field}:{type ?? "Any"}");
            if (field != key && type is null) continue;
            if (attribute.TryGetProperty("indexed", out var index) && index.ValueKind == JsonValueKind.Object)
                throw new CommandFailure($"{name}.{field} has a special index, which a schema without it would drop: write the schema by hand");
            (string Member, string Directive)[] marks =
            [
                ("is_primary_key", "primaryKey"), ("indexed", "indexed"), ("unique", "unique"), ("assigned_created_time", "createdTime"),
                ("assigned_updated_time", "updatedTime"), ("expires_at", "expiresAt"),
            ];
            var directives = string.Concat(marks.Where(mark => Says(attribute, mark.Member)).Select(mark => $" @{mark.Directive}"));

            // JSON spells all values but objects as GraphQL does.
            if (attribute.TryGetProperty("default", out var value) && value.GetRawText() is var text && !text.Contains('{', StringComparison.Ordinal))
                directives += $" @default(value: {text})";
            fields.Add($"{Checked(field)}: {type ?? "Any"}{(attribute.TryGetProperty("nullable", out _) ? "!" : "")}{directives}");
        }
        return new ServedTable(Checked(name), key, fields, columns, sort);
    }

    private static bool Says(JsonElement described, string member) => described.TryGetProperty(member, out var value) && value.ToString() != "eventual"
        && (value.ValueKind != JsonValueKind.False || member == "replicate");

    private static bool IsName(string name) => !char.IsAsciiDigit(name[0]) && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    private static string Checked(string name) => IsName(name)
        ? name
        : throw new CommandFailure($"{JsonSerializer.Serialize(name)} cannot stand in a schema, where a name has letters, digits and '_'");
}
