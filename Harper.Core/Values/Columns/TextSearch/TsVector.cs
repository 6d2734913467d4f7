using System.Text;

namespace Harper.Core.TextSearch;

/// <param name="Weight">From 0 for D to 3 for A.</param>
internal readonly record struct Occurrence(int Position, int Weight = 0)
{
    public const int MaxPosition = 16383;

    public const string WeightLetters = "DCBA";

    /// <summary>Returns -1 for a letter that names no weight.</summary>
    public static int WeightOf(char letter) => WeightLetters.IndexOf(char.ToUpperInvariant(letter), StringComparison.Ordinal);
}

/// <param name="Occurrences">Sorted by position. Empty if the positions were stripped.</param>
internal readonly record struct Lexeme(string Text, Occurrence[] Occurrences);

/// <summary>A document as PostgreSQL's full-text search sees it: distinct lexemes in the order of their code points (ADR 58).</summary>
internal sealed class TsVector
{
    public const int MaxOccurrences = 256;

    private const int MaxBytes = (1 << 20) - 1;

    public static readonly Comparer<string> Order = Comparer<string>.Create(Compare);

    private TsVector(Lexeme[] lexemes) => Lexemes = lexemes;

    public Lexeme[] Lexemes { get; }

    /// <summary>What its lexemes and positions take in PostgreSQL, which limits and sorts vectors by that.</summary>
    public long Bytes { get; private init; }

    /// <summary>Sorts the lexemes and merges duplicates.</summary>
    public static TsVector Of(IEnumerable<Lexeme> lexemes)
    {
        var all = lexemes.ToArray();
        if (!IsNormal(all)) all = [.. all.GroupBy(one => one.Text, Merged).OrderBy(one => one.Text, Order)];
        var bytes = 0L;
        foreach (var (text, occurrences) in all)
        {
            if (LexemeReader.IsTooLong(text)) throw LexemeReader.Error("54000", $"word is too long (max {LexemeReader.MaxLexemeBytes} bytes)");
            bytes += Encoding.UTF8.GetByteCount(text);
            if (occurrences.Length > 0) bytes += (bytes & 1) + 2 + (2 * occurrences.Length);
        }

        CheckSize(bytes);
        return new TsVector(all) { Bytes = bytes };
    }

    public static void CheckSize(long bytes)
    {
        if (bytes > MaxBytes) throw LexemeReader.Error("54000", $"string is too long for tsvector (max {MaxBytes} bytes)");
    }

    public static TsVector Parse(string text)
    {
        var reader = new LexemeReader(text, isQuery: false);
        List<Lexeme> lexemes = [];
        List<Occurrence> occurrences = [];
        while (!reader.SkipSpace().IsAtEnd)
        {
            var lexeme = reader.Lexeme();
            occurrences.Clear();
            while (reader.Take(occurrences.Count == 0 ? ':' : ',')) occurrences.Add(ReadOccurrence(reader));
            lexemes.Add(new Lexeme(lexeme, [.. occurrences]));
            CheckSize(lexemes.Count);
        }

        return Of(lexemes);
    }

    /// <summary>The indexes of the lexemes that a term names. The end is exclusive.</summary>
    public (int Start, int End) Find(TsQuery.Term term)
    {
        var (start, end) = (0, Lexemes.Length);
        while (start < end)
        {
            var middle = (start + end) / 2;
            if (Compare(Lexemes[middle].Text, term.Text) < 0) start = middle + 1;
            else end = middle;
        }

        while (end < Lexemes.Length && term.Names(Lexemes[end].Text)) end++;
        return (start, end);
    }

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var lexeme in Lexemes)
        {
            LexemeReader.Quote(lexeme.Text, text.Length == 0 ? text : text.Append(' '));
            var separator = ':';
            foreach (var (position, weight) in lexeme.Occurrences)
            {
                text.Append(separator).Append(position);
                if (weight > 0) text.Append(Occurrence.WeightLetters[weight]);
                separator = ',';
            }
        }

        return text.ToString();
    }

    private static int Compare(string one, string other)
    {
        var shared = one.AsSpan().CommonPrefixLength(other);
        return shared == one.Length || shared == other.Length ? one.Length - other.Length : Rank(one[shared]) - Rank(other[shared]);

        static int Rank(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
    }

    private static bool IsNormal(Lexeme[] lexemes)
    {
        for (var index = 0; index < lexemes.Length; index++)
        {
            var (text, occurrences) = lexemes[index];
            if (occurrences.Length > MaxOccurrences || (index > 0 && Compare(lexemes[index - 1].Text, text) >= 0)) return false;
            for (var next = 1; next < occurrences.Length; next++)
                if (occurrences[next - 1].Position >= occurrences[next].Position) return false;
        }

        return true;
    }

    private static Lexeme Merged(string text, IEnumerable<Lexeme> duplicates)
    {
        var sorted = duplicates.SelectMany(one => one.Occurrences).OrderBy(one => (one.Position, -one.Weight));
        return new Lexeme(text, [.. sorted.DistinctBy(one => one.Position).Take(MaxOccurrences)]);
    }

    private static Occurrence ReadOccurrence(LexemeReader reader)
    {
        var (position, weight) = (reader.Number(Occurrence.MaxPosition), 0);
        for (; !reader.IsAtEnd && reader.Current != ',' && !LexemeReader.IsSpace(reader.Current); reader.At++)
        {
            if (char.IsAsciiDigit(reader.Current)) continue;
            var named = Occurrence.WeightOf(reader.Current == '*' ? 'A' : reader.Current);
            weight = weight == 0 && named >= 0 ? named : throw reader.SyntaxError();
        }

        return position > 0 ? new Occurrence(position, weight) : throw reader.SyntaxError();
    }
}
