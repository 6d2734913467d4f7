using System.Text;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>The options of COPY, and the lines that they give.</summary>
/// <param name="Kind">text, csv or binary.</param>
internal sealed record CopyFormat(string Kind, char Delimiter, string Null, bool HasHeader, char Quote, char Escape, bool QuotesAll)
{
    public static ReadOnlySpan<byte> Signature =>
        [(byte)'P', (byte)'G', (byte)'C', (byte)'O', (byte)'P', (byte)'Y', 10, 0xFF, 13, 10, 0, 0, 0, 0, 0, 0, 0, 0, 0];

    public bool IsBinary => Kind == "binary";

    public bool IsCsv => Kind == "csv";

    public static CopyFormat Parse(PgTokens tokens)
    {
        tokens.Take("with");
        var given = tokens.Is("(") ? tokens.Enclosed(() => Option(tokens, isEnclosed: true)) : [];
        while (!tokens.IsAtEnd) given.Add(Option(tokens, isEnclosed: false));
        var (kind, quote) = (Find("format") ?? "text", Letter("quote", '"'));
        if (kind is not ("text" or "csv" or "binary")) throw PgError.BadArgument($"COPY format \"{SqlText.Short(kind)}\" not recognized");
        if (given.DistinctBy(option => option.Name).Count() < given.Count) throw PgError.Of("42601", "conflicting or redundant options");
        if (kind != "csv" && (Find("quote") ?? Find("escape") ?? Find("force_quote")) is not null) throw PgError.NotServed("COPY with quotes outside CSV");
        var delimiter = Letter("delimiter", kind == "csv" ? ',' : '\t');
        if (kind == "csv" ? delimiter == quote : delimiter is '\\' or '.' or (>= 'a' and <= 'z') or (>= '0' and <= '9'))
            throw PgError.BadArgument($"COPY delimiter cannot be \"{delimiter}\"");
        return new CopyFormat(
            kind, delimiter, Find("null") ?? (kind == "csv" ? "" : "\\N"),
            PgText.Truth(Find("header") ?? "off") && kind != "binary", quote, Letter("escape", quote), Find("force_quote") is not null);

        string? Find(string name) => given.Find(option => option.Name == name).Value;

        char Letter(string name, char usual) =>
            (Find(name) ?? $"{usual}") is [< '\x80' and not ('\n' or '\r') and var letter] ? letter : throw PgError.NotServed($"this {name} of COPY");
    }

    /// <summary>Appends one field of a line in UTF-8.</summary>
    public void WriteField(string? field, bool isFirst, ByteBuilder to)
    {
        if (!isFirst) to.Byte((byte)Delimiter);
        var text = field is null ? Null : IsCsv ? Quoted(field) : Escaped(field);
        to.Advance(Encoding.UTF8.GetBytes(text, to.GetSpan(Encoding.UTF8.GetByteCount(text))));
    }

    private static (string Name, string Value) Option(PgTokens tokens, bool isEnclosed)
    {
        var name = tokens.Take("force", "quote") ? "force_quote" : tokens.Label().Value;
        if (name is "csv" or "binary") return ("format", name);
        if (name is "header" or "freeze" && (!isEnclosed || tokens.IsAny(",", ")"))) return (name, "on");
        tokens.Take("as");
        var value = tokens.Take().Value;

        // FREEZE spares PostgreSQL a later vacuum, which a node does not need.
        return (name, value.ToLowerInvariant()) is ("format" or "delimiter" or "null" or "quote" or "escape" or "freeze", _) or ("header", not "match")
            or ("force_quote", "*") or ("encoding", "utf8" or "utf-8") ? (name, value) : throw PgError.NotServed($"COPY with this {name.ToUpperInvariant()}");
    }

    private string Quoted(string field) => !QuotesAll && field != Null && field != "\\." && !field.AsSpan().ContainsAny([Delimiter, Quote, '\n', '\r']) ? field
        : $"{Quote}{(Escape == Quote ? field : field.Replace($"{Escape}", $"{Escape}{Escape}")).Replace($"{Quote}", $"{Escape}{Quote}")}{Quote}";

    private string Escaped(string field) => !field.AsSpan().ContainsAnyInRange('\b', '\r') && !field.AsSpan().ContainsAny('\\', Delimiter) ? field
        : string.Concat(field.Select(letter =>
            letter is >= '\b' and <= '\r' ? $"\\{"btnvfr"[letter - '\b']}" : letter == '\\' || letter == Delimiter ? $"\\{letter}" : $"{letter}"));
}
