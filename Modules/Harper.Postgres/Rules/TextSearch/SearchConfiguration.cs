using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.TextSearch;

/// <summary>A text search configuration: it turns the tokens of a document into lexemes.</summary>
/// <param name="oid">Columns of the type regconfig store it.</param>
internal sealed class SearchConfiguration(int oid, string name)
{
    public const string Setting = "default_text_search_config";

    private const int MaxStemmedBytes = 1000;

    private static readonly SearchConfiguration Simple = new(3748, "simple"), English = new(13164, "english");

    public static readonly SearchConfiguration[] All =
    [
        Simple, new(13154, "armenian"), new(13156, "basque"), new(13158, "catalan"), new(13160, "danish"), new(13162, "dutch"), English,
        new(13168, "french"), new(13170, "german"), new(13176, "hungarian"), new(13180, "irish"), new(13182, "italian"), new(13188, "norwegian"),
        new(13190, "portuguese"), new(13192, "romanian"), new(13194, "russian"), new(13198, "spanish"), new(13200, "swedish"),
    ];

    /// <summary>PostgreSQL has these, but the library has no stemmer or no stop words that give the same lexemes.</summary>
    private static readonly string[] Unsupported =
        ["arabic", "finnish", "greek", "hindi", "indonesian", "lithuanian", "nepali", "serbian", "tamil", "turkish", "yiddish"];

    public int Oid => oid;

    public string Name => name;

    private Stemmer Stemmer => field ??= new Stemmer(name);

    public static SearchConfiguration? Find(long oid) => Array.Find(All, one => one.Oid == oid);

    /// <param name="missingState">The SQLSTATE for a name that PostgreSQL does not know either.</param>
    public static SearchConfiguration Named(string text, string missingState = "42704")
    {
        var path = PgNames.Split(text, '.');
        var bare = path is [_] or [PgCatalog.Own, _] ? path[^1] : "";
        return Array.Find(All, one => one.Name == bare) ?? throw (Unsupported.Contains(bare)
            ? PgError.NotServed($"the text search configuration {bare}", "use simple, or another one that pg_ts_config lists")
            : PgError.Of(missingState, $"text search configuration \"{SqlText.Short(text)}\" does not exist"));
    }

    /// <summary>One item for each position of the document. A stop word gives null.</summary>
    public IEnumerable<string?> Lexemes(string document, Action checkDeadline) =>
        from token in new DocumentParser(document, checkDeadline).Tokens()
        where token.IsIndexed && !LexemeReader.IsTooLong(document.AsSpan(token.Start..token.End))
        select Normalize(token.Type, document[token.Start..token.End]);

    /// <summary>Returns null for a stop word.</summary>
    public string? Normalize(DocumentTokenType type, string token)
    {
        var lower = CitextDescriptor.Lower(token);
        var isAscii = type is DocumentTokenType.AsciiWord or DocumentTokenType.AsciiPart or DocumentTokenType.AsciiCompound;
        var isWord = isAscii || type is DocumentTokenType.Word or DocumentTokenType.Part or DocumentTokenType.Compound;
        if (this == Simple || !isWord || System.Text.Encoding.UTF8.GetByteCount(token) > MaxStemmedBytes) return lower;
        return (isAscii && name == "russian" ? English : this).Stemmer.Stem(lower);
    }

    /// <param name="gap">The positions that stay free between two parts, so that no phrase spans them.</param>
    public TsVector ToVector(IEnumerable<string> parts, Action checkDeadline, int gap = 1)
    {
        Dictionary<string, List<Occurrence>> found = [];
        var (position, leastBytes) = (0, 0L);
        foreach (var part in parts)
        {
            var hasLexemes = false;
            foreach (var lexeme in Lexemes(part, checkDeadline))
            {
                position = Math.Min(position + 1, Occurrence.MaxPosition);
                if (lexeme is null) continue;
                hasLexemes = true;
                if (!found.TryGetValue(lexeme, out var occurrences))
                {
                    TsVector.CheckSize(leastBytes += lexeme.Length);
                    found[lexeme] = [new Occurrence(position)];
                }
                else if (occurrences.Count < TsVector.MaxOccurrences - 1 && occurrences[^1].Position < position)
                {
                    occurrences.Add(new Occurrence(position));
                }
            }

            if (hasLexemes) position += gap;
        }

        return TsVector.Of(found.OrderBy(one => one.Key, TsVector.Order).Select(one => new Lexeme(one.Key, [.. one.Value])));
    }
}
