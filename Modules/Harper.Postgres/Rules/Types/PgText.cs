namespace Harper.Core.Sql.Postgres;

/// <summary>The values of each type as PostgreSQL prints and reads them.</summary>
internal static class PgText
{
    private const int MaxChars = 16 << 20;

    public static string Of(object value, PgType type, PgContext context) => PgCodec.Of(type).Format(value, type.Base, context);

    public static object Parse(string text, PgType type, PgContext context) =>
        DomainValues.Checked(PgCodec.Of(type).Parse(text, type.Base, context), type, context)!;

    /// <summary>Quotes double at each level of a value, and an exponent becomes many digits, so a short value can have a huge text.</summary>
    public static string Join(string separator, IEnumerable<string> parts)
    {
        var length = 0L;
        return string.Join(separator, parts.Select(part => (length += part.Length) <= MaxChars ? part
            : throw PgError.Of("54000", $"an array, a row or a JSON document has at most {MaxChars >> 20} million characters")));
    }

    public static bool Truth(string text) => text.Trim().ToLowerInvariant() switch
    {
        "t" or "tr" or "tru" or "true" or "y" or "ye" or "yes" or "on" or "1" => true,
        "f" or "fa" or "fal" or "fals" or "false" or "n" or "no" or "of" or "off" or "0" => false,
        _ => throw PgError.BadText(PgType.Bool, text),
    };

    public static string Quoted(string text, string quote) => $"\"{text.Replace("\\", "\\\\").Replace("\"", quote)}\"";
}
