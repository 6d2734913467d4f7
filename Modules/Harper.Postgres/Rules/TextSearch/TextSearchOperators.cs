using Harper.Core.TextSearch;
using static Harper.Core.Sql.Postgres.PgFunction;
using static Harper.Core.Sql.Postgres.TextSearchValues;

namespace Harper.Core.Sql.Postgres;

/// <summary>The functions and operators that combine, change and inspect vectors and queries.</summary>
internal static class TextSearchOperators
{
    public static IEnumerable<PgFunction> All =>
    [
        OfLexemes("|| tsvector_concat", "tsvector tsvector", Concatenated),
        OfLexemes("strip", "tsvector", a => LexemesOf(a).Select(lexeme => lexeme with { Occurrences = [] })),
        OfLexemes("setweight", "tsvector char _text?", Weighted),
        OfLexemes("ts_delete", "tsvector text", a => LexemesOf(a).Where(lexeme => lexeme.Text != a.Text(1))),
        OfLexemes("ts_delete", "tsvector _text", a => LexemesOf(a).ExceptBy(a.List(1).OfType<string>(), lexeme => lexeme.Text)),
        OfLexemes("ts_filter", "tsvector _char", Filtered),
        OfLexemes("array_to_tsvector", "_text", a => TextsIn(a.List(0), "lexeme").Select(text =>
            text is "" ? throw PgError.Of("2200F", "lexeme array may not contain empty strings") : new Lexeme(text, []))),
        Strict("tsvector_to_array", "tsvector > _text", a => LexemesOf(a).Select(lexeme => lexeme.Text)),
        Strict("length", "tsvector > int4", a => LexemesOf(a).Length),
        Rows("unnest", "tsvector > lexeme:text positions:_int2 weights:_text", a => LexemesOf(a).Select(RowOf)) with { NeedsTypedArgument = true },
        Strict("&& tsquery_and", "tsquery tsquery > tsquery", a => Joined(a, QueryOperator.And, 0)),
        Strict("|| tsquery_or", "tsquery tsquery > tsquery", a => Joined(a, QueryOperator.Or, 0)),
        Strict("<-> tsquery_phrase", "tsquery tsquery int4? > tsquery", a => Joined(a, QueryOperator.Phrase, (int)a.Whole(2, 1))),
        Strict("!! tsquery_not", "tsquery > tsquery", a => Query(a[0]) == TsQuery.Empty ? a[0] : ValueOf(new TsQuery.Not(Query(a[0])), a)),
        Strict("@>", "tsquery tsquery > bool", a => Contains(Query(a[0]), Query(a[1]))),
        Strict("<@", "tsquery tsquery > bool", a => Contains(Query(a[1]), Query(a[0]))),
        Strict("numnode", "tsquery > int4", a => Query(a[0]).NodeCount),
        Strict("querytree", "tsquery > text", a => TsVectorKeyExtractor.Indexable(Query(a[0]))?.ToString() ?? "T"),
    ];

    private static PgFunction OfLexemes(string names, string parameters, Func<PgArguments, IEnumerable<Lexeme>> apply) =>
        Strict(names, parameters + " > tsvector", a => ValueOf(TsVector.Of(apply(a)), a));

    private static Lexeme[] LexemesOf(PgArguments a) => Vector(a[0]).Lexemes;

    private static IEnumerable<string> TextsIn(object?[] items, string what) =>
        items.Select(item => item as string ?? throw PgError.Of("22004", $"{what} array may not contain nulls"));

    private static int WeightOf(string letter, string state) => letter is [var only] && Occurrence.WeightOf(only) is >= 0 and var weight
        ? weight : throw PgError.Of(state, $"unrecognized weight: \"{letter}\"");

    private static IEnumerable<Lexeme> Concatenated(PgArguments a)
    {
        var first = LexemesOf(a);
        var shift = first.SelectMany(lexeme => lexeme.Occurrences).DefaultIfEmpty().Max(one => one.Position);
        return first.Concat(Vector(a[1]).Lexemes.Select(lexeme => lexeme with { Occurrences = Array.ConvertAll(lexeme.Occurrences, Shifted) }));

        Occurrence Shifted(Occurrence one) => one with { Position = Math.Min(one.Position + shift, Occurrence.MaxPosition) };
    }

    private static IEnumerable<Lexeme> Weighted(PgArguments a)
    {
        var (weight, named) = (WeightOf(a.Text(1), "XX000"), a.Count > 2 ? a.List(2).ToHashSet() : null);
        return LexemesOf(a).Select(lexeme => named?.Contains(lexeme.Text) == false ? lexeme
            : lexeme with { Occurrences = Array.ConvertAll(lexeme.Occurrences, one => one with { Weight = weight }) });
    }

    private static IEnumerable<Lexeme> Filtered(PgArguments a)
    {
        var kept = TextsIn(a.List(1), "weight").Select(letter => WeightOf(letter, "22023")).ToHashSet();
        return LexemesOf(a).Select(lexeme => lexeme with { Occurrences = Array.FindAll(lexeme.Occurrences, one => kept.Contains(one.Weight)) })
            .Where(lexeme => lexeme.Occurrences.Length > 0);
    }

    private static object?[] RowOf(Lexeme lexeme) => lexeme.Occurrences is [] ? [lexeme.Text, null, null] :
    [
        lexeme.Text, Array.ConvertAll(lexeme.Occurrences, object? (one) => (double)one.Position),
        Array.ConvertAll(lexeme.Occurrences, object? (one) => Occurrence.WeightLetters.Substring(one.Weight, 1)),
    ];

    private static PgRankedText Joined(PgArguments a, QueryOperator operation, int distance) =>
        ValueOf(TsQuery.Join(Query(a[0]), operation, Query(a[1]), distance), a);

    private static bool Contains(TsQuery whole, TsQuery part) => !part.Terms.ExceptBy(whole.Terms.Select(term => term.Text), term => term.Text).Any();
}
