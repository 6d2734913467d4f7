using System.Text;
using Harper.Core.Sql;

namespace Harper.Core.TextSearch;

/// <summary>Computes ts_headline: it chooses the excerpts of a document that PostgreSQL 15 chooses, and marks the query's words.</summary>
internal sealed class Headline(string document, TsQuery query, HeadlineOptions options, SqlRun run)
{
    private const int BytesPerEntry = 32;

    private readonly List<Entry> _entries = [];
    private bool[] _isShown = [];

    public string Build(SearchConfiguration configuration)
    {
        Read(configuration);
        _isShown = new bool[_entries.Count];
        if (options.MaxFragments != 0) ShowFragments();
        else if (options.HighlightAll) Array.Fill(_isShown, true);
        else Show(Covers().Select(Fitted).DefaultIfEmpty().MaxBy(one => one.Score).Excerpt ?? Beginning());
        return Print();
    }

    private void Read(SearchConfiguration configuration)
    {
        var position = 0;
        foreach (var token in new DocumentParser(document, run.Host.CheckDeadline).Tokens())
        {
            if (LexemeReader.IsTooLong(TextOf(token))) continue;
            if (token.IsIndexed) position = Math.Min(position + 1, Occurrence.MaxPosition);
            var lexeme = token.IsIndexed ? configuration.Normalize(token.Type, TextOf(token).ToString()) : null;
            var terms = lexeme is null ? [] : Array.FindAll(query.Terms, term => term.Names(lexeme));
            run.Make(BytesPerEntry * (terms.Length + 1));
            _entries.Add(new Entry(token, position, terms.FirstOrDefault(), IsCopy: false));
            foreach (var term in terms.Skip(1)) _entries.Add(new Entry(token, position, term, IsCopy: true));
        }
    }

    private ReadOnlySpan<char> TextOf(DocumentToken token) => document.AsSpan(token.Start..token.End);

    /// <summary>An excerpt should begin and end with a match or a long word.</summary>
    private bool IsGoodEnd(int index)
    {
        if (index < 0) return false;
        var entry = _entries[index];
        var isNumber = entry.Token.Type is DocumentTokenType.Scientific or DocumentTokenType.Version or DocumentTokenType.Decimal
            or DocumentTokenType.SignedInteger or DocumentTokenType.UnsignedInteger;
        return entry.IsMatch
            || (entry.IsWord && entry.Token.IsIndexed && !isNumber && Encoding.UTF8.GetByteCount(TextOf(entry.Token)) > options.ShortWord);
    }

    /// <summary>For each match, the shortest run of entries from there that satisfies the query.</summary>
    private IEnumerable<(int First, int Last)> Covers()
    {
        var longest = Math.Max(10d * options.MaxWords, 100) * Math.Max(1, options.MaxFragments);
        var matches = Enumerable.Range(0, _entries.Count).Where(index => _entries[index].Term is not null).ToList();
        foreach (var (number, first) in matches.Index())
        {
            var window = new CoverWindow();
            foreach (var last in matches.Skip(number).TakeWhile(index => index - first < longest))
            {
                run.Host.CheckDeadline();
                window.Add(_entries[last].Term!, _entries[last].Position);
                if (!window.Satisfies(query)) continue;
                yield return (first, last);
                break;
            }
        }
    }

    private Excerpt Beginning() => Taken(0, _entries.Count - 1, options.MinWords);

    private Excerpt Taken(int first, int last, int words)
    {
        var excerpt = new Excerpt(_entries, first);
        while (excerpt.Last < last && excerpt.Words < words) excerpt.Count(++excerpt.Last);
        return excerpt;
    }

    /// <summary>Extends or cuts a cover to the wanted number of words.</summary>
    private (Excerpt? Excerpt, (bool IsWhole, int Matches, bool EndsWell) Score) Fitted((int First, int Last) cover)
    {
        var excerpt = Taken(cover.First, cover.Last, options.MaxWords);
        if (excerpt.Words < options.MaxWords)
        {
            while (excerpt.Last + 1 < _entries.Count && !MayEndAt(excerpt.Last)) excerpt.Count(++excerpt.Last);
            var isShort = excerpt.Words < options.MinWords;
            while (isShort && excerpt.First > 0 && !MayEndAt(excerpt.First)) excerpt.Count(--excerpt.First);
        }
        else
        {
            for (var end = Math.Min(excerpt.Last + 1, cover.Last); excerpt.Words > options.MinWords && !IsGoodEnd(end); excerpt.Last = --end)
                excerpt.Count(end, -1);
        }

        return (excerpt, (excerpt.Last >= cover.Last, excerpt.Matches, IsGoodEnd(excerpt.Last)));

        bool MayEndAt(int index) => excerpt.Words >= options.MaxWords || (excerpt.Words >= options.MinWords && IsGoodEnd(index));
    }

    private void ShowFragments()
    {
        List<Excerpt> chosen = [];
        foreach (var fragment in Covers().SelectMany(Fragments).OrderBy(one => (-one.Matches, one.Words)))
        {
            run.Host.CheckDeadline();
            if (chosen.Count >= options.MaxFragments) break;
            if (chosen.Exists(other => fragment.First <= other.Last && other.First <= fragment.Last)) continue;
            Stretch(fragment);
            Show(fragment);
            chosen.Add(fragment);
        }

        if (chosen.Count == 0) Show(Beginning());
    }

    /// <summary>Splits a cover into pieces of at most MaxWords that begin and end with matches.</summary>
    private IEnumerable<Excerpt> Fragments((int First, int Last) cover)
    {
        for (var first = cover.First; first <= cover.Last;)
        {
            while (first < cover.Last && !_entries[first].IsMatch) first++;
            var fragment = Taken(first, cover.Last, options.MaxWords);
            fragment.Last = Math.Min(fragment.Last + 1, cover.Last);
            while (fragment.Last < cover.Last && !_entries[fragment.Last].IsMatch) fragment.Count(fragment.Last--, -1);
            first = fragment.Last + 1;
            run.Make(BytesPerEntry);
            yield return fragment;
        }
    }

    /// <summary>Adds context on both sides, up to the fragments that are shown already.</summary>
    private void Stretch(Excerpt fragment)
    {
        var (first, last) = (fragment.First, fragment.Last);
        var halfway = fragment.Words + ((options.MaxWords - (long)fragment.Words) / 2);
        while (fragment.Words < halfway && IsFree(fragment.First - 1)) fragment.Count(--fragment.First);
        while (fragment.First < first && !IsGoodEnd(fragment.First)) fragment.Count(fragment.First++, -1);
        while (fragment.Words < options.MaxWords && IsFree(fragment.Last + 1)) fragment.Count(++fragment.Last);
        while (fragment.Last > last && !IsGoodEnd(fragment.Last)) fragment.Last--;

        bool IsFree(int index) => index >= 0 && index < _entries.Count && (!_isShown[index] || _entries[index].IsCopy);
    }

    private void Show(Excerpt excerpt) => Array.Fill(_isShown, true, excerpt.First, excerpt.Last + 1 - excerpt.First);

    private string Print()
    {
        var (text, hasBegun, hasGap) = (new StringBuilder(), false, false);
        foreach (var (index, entry) in _entries.Index().Where(one => !one.Item.IsCopy))
        {
            if (!_isShown[index])
            {
                hasGap = hasBegun;
                continue;
            }

            var before = text.Length;
            if (hasGap) text.Append(options.FragmentDelimiter);
            (hasBegun, hasGap) = (true, false);
            if (entry.Token.Type == DocumentTokenType.Tag && !options.HighlightAll) text.Append(' ');
            else if (entry is { HasParts: false, IsMatch: true }) text.Append(options.StartSel).Append(TextOf(entry.Token)).Append(options.StopSel);
            else if (!entry.HasParts) text.Append(TextOf(entry.Token));
            run.Make(sizeof(char) * (long)(text.Length - before));
        }

        return text.ToString();
    }

    /// <param name="IsCopy">A token that several terms name has an entry for each, and these count as words too.</param>
    private readonly record struct Entry(DocumentToken Token, int Position, TsQuery.Term? Term, bool IsCopy)
    {
        public bool HasParts => Token.IsHyphenated || Token.Type == DocumentTokenType.Url;

        public bool IsWord => !HasParts && Token.Type is not (DocumentTokenType.Blank or DocumentTokenType.Tag);

        public bool IsMatch => Term is not null && !IsCopy;
    }

    private sealed class Excerpt(List<Entry> entries, int first)
    {
        public int First { get; set; } = first;

        public int Last { get; set; } = first - 1;

        public int Words { get; private set; }

        public int Matches { get; private set; }

        public void Count(int index, int sign = 1)
        {
            if (entries[index].IsWord) Words += sign;
            if (entries[index].IsMatch) Matches += sign;
        }
    }
}
