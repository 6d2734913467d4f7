namespace Harper.Tests.Postgres;

/// <summary>Generates documents, vectors and queries, and statements that use them.</summary>
internal sealed class TextSearchDice(int seed)
{
    private static readonly string[] Fragments =
    [
        .. "a b e E x Cats the com org 1 23 0 é Üb 漢 𝒜 🐕 \u0301 . . . .. - - - _ / / @ : :// + ~ & ; #".Split(' '),
        .. "< > <b> </ <!-- --> ' \" \\ = , ? &amp; &#x1f;".Split(' '),
        " ", " ", " ", "\n", "<a ", "<script>", "</script>", "<?xml", "a.com",
    ];

    private static readonly string[] Words = "cat cats catalog dog Dogs running fish bird the a of cat-fish state-of-the-art 42 elephant".Split(' ');
    private static readonly string[] Fillers = "lorem ipsum sit amet, it is 3.5 <p> &amp; a.com/b well-known magna. aliqua".Split(' ');
    private static readonly string[] Lexemes = ["a", "ab", "abc", "b", "c", "d"];
    private static readonly string[] Syntax = [.. "cat dog the a:1 : * A 2 , ' \\ \" - or OR ! & | ( ) <-> <2> <".Split(' '), " ", " ", " ", " ", " "];

    private readonly Random _random = new(seed);

    public IEnumerable<string> Statements()
    {
        var text = Many(30, "", () => Pick(Fragments));

        // PostgreSQL drops the rest of a document that ends with an escaped character inside an unclosed tag.
        if (text.Contains('<') && text.TakeLast(4).Contains('\\')) text = text.Insert(text.Length - 1, "  ");
        yield return $"SELECT string_agg(tokid || ':' || token, '|'), to_tsvector({text}) FROM ts_parse('default', {text})";
        yield return $"SELECT {Many(5, "", () => Pick(Syntax))}::{Pick("tsvector", "tsquery")}";
        yield return $"SELECT websearch_to_tsquery({Many(14, "", () => Pick(Syntax))})";
        var words = Many(6, " ", () => Pick(Words));
        yield return $"SELECT to_tsquery('{Query(4, [.. Words, "the", "a", "of", "is"])}'), plainto_tsquery({words}), phraseto_tsquery({words})";
        var operands = $"FROM (SELECT {Vector()}::tsvector, {Vector()}::tsvector, {LexemeQuery()}::tsquery) t (v, w, q)";
        yield return $"SELECT v || w, v < w, q, querytree(q), v @@ q, w @@ q, ts_rank_cd(v, q, {_random.Next(64)}) {operands}";

        // Which of two equal lexemes PostgreSQL ranks depends on its sorting algorithm from seven terms on.
        yield return $"SELECT ts_rank({Vector()}::tsvector, '{Query(2, Lexemes)}', {_random.Next(64)})";
        var least = _random.Next(1, 8);
        var options = Pick("", "HighlightAll=true", "MaxFragments=1", "MaxFragments=3", "ShortWord=5", "");
        yield return $"SELECT ts_headline({Many(70, " ", () => Pick(_random.Next(3) == 0 ? Words : Fillers))}, to_tsquery('{Query(2, Words)}'), "
            + $"'MinWords={least}, MaxWords={least + _random.Next(1, 9)}, {options}')";
    }

    public string Vector() =>
        Many(10, " ", () => Pick(Lexemes) + (_random.Next(8) == 0 ? "" : $":{_random.Next(1, 9)}{Pick("", "", "A", "B", "C")}"));

    public string LexemeQuery() => $"'{Query(3, Lexemes)}'";

    private string Query(int depth, string[] words) => _random.Next(depth == 0 ? 1 : 6) switch
    {
        0 => Pick(words) + Pick("", "", "", "", "", ":*", ":AD", ":*B"),
        1 => "!" + Query(depth - 1, words),
        _ => $"({Query(depth - 1, words)} {Pick("&", "&", "|", "|", "<->", "<->", "<2>", "<0>")} {Query(depth - 1, words)})",
    };

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

    private string Many(int most, string separator, Func<string> next) =>
        $"'{string.Join(separator, Enumerable.Range(0, _random.Next(1, most + 1)).Select(_ => next())).Replace("'", "''")}'";
}
