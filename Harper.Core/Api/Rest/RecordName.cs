using Harper.Core.Schema;

namespace Harper.Core.Rest;

/// <summary>A record as a URL names it: by its key, perhaps with one of its attributes or a content type.</summary>
/// <param name="Id">The key as text, escapes decoded.</param>
/// <param name="Property">An attribute of the table; null: the whole record.</param>
/// <param name="ContentType">The content type that the URL asks for; null: the client's Accept header decides.</param>
public readonly record struct RecordName(string Id, string? Property, string? ContentType)
{
    /// <summary>
    /// Reads what follows the last dot as an attribute if the table has one of that name, or as a content type if there is such a type. Otherwise it is part of
    /// the key. An escaped dot always belongs to the key.
    /// </summary>
    /// <param name="rest">The part of the URL after the resource's path, still escaped.</param>
    public static RecordName Parse(string rest, TableDefinition table)
    {
        var dot = rest.LastIndexOf('.');
        if (dot <= 0 || dot == rest.Length - 1) return new RecordName(ResourceTarget.Decode(rest), null, null);
        var ending = ResourceTarget.Decode(rest.AsSpan(dot + 1));
        if (table.Find(ending) is not null || table.Derived.Find(ending) is not null)
            return new RecordName(ResourceTarget.Decode(rest.AsSpan(0, dot)), ending, null);
        return FormOf(ending) is { } type
            ? new RecordName(ResourceTarget.Decode(rest.AsSpan(0, dot)), null, type)
            : new RecordName(ResourceTarget.Decode(rest), null, null);
    }

    private static string? FormOf(string ending) => ending switch
    {
        "json" => "application/json",
        "cbor" => "application/cbor",
        "msgpack" => "application/x-msgpack",
        "csv" => "text/csv",
        "ndjson" => "application/x-ndjson",
        _ => null,
    };
}
