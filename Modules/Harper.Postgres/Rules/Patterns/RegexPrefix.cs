using System.Buffers;
using System.Text;
using static Harper.Core.Sql.Postgres.RegexNode;

namespace Harper.Core.Sql.Postgres;

/// <summary>Skips the positions at which a pattern cannot start, with vectorized searches.</summary>
internal sealed class RegexPrefix
{
    private const int MaxLength = 16;

    /// <summary>Finding the possible first characters costs about as much as this many attempts to match.</summary>
    private const int AttemptsBeforeAnalysis = 128;

    private readonly RegexNode _root;
    private readonly string _literal;
    private StringComparison _comparison = StringComparison.Ordinal;
    private SearchValues<char>? _skipped;
    private bool _isAnchored;
    private int _attempts;

    public RegexPrefix(RegexNode root)
    {
        var literal = new StringBuilder();
        Append(root, literal);
        (_root, _literal) = (root, literal.ToString());
        var last = root;
        while (last is Concatenation pair) last = pair.Rest;
        if (last is Sequence { Items: [.., var item] }) last = item;
        IsAnchoredOnlyAtEnd = !_isAnchored && last is Anchor { Kind: AnchorKind.TextEnd };
    }

    /// <summary>A backward scan then finds the start without reading the text before it.</summary>
    public bool IsAnchoredOnlyAtEnd { get; }

    /// <summary>The first position from the given one at which a match may start, or -1.</summary>
    public int Next(string text, int start)
    {
        if (start > (_isAnchored ? 0 : text.Length)) return -1;
        if (_isAnchored) return 0;
        if (_literal.Length > 0) return text.IndexOf(_literal, start, _comparison);
        if (_skipped is null && ++_attempts < AttemptsBeforeAnalysis) return start;
        var skipped = text.AsSpan(start).IndexOfAnyExcept(_skipped ??= ImpossibleFirstCharacters());
        return skipped < 0 ? text.Length : start + skipped;
    }

    /// <summary>Returns whether the part can be empty, so that the first character may also come from the next part.</summary>
    private static bool AddFirstSets(RegexNode node, List<CharacterSet> sets)
    {
        CheckStack();
        if (node is Character character) sets.Add(character.Set);
        if (node is BackReference) sets.Add(CharacterSet.Any);
        return node switch
        {
            Character => false,
            Sequence sequence => Array.TrueForAll(sequence.Items, item => AddFirstSets(item, sets)),
            Concatenation pair => AddFirstSets(pair.First, sets) && AddFirstSets(pair.Rest, sets),
            Alternation choice => choice.Branches.Aggregate(false, (canBeEmpty, branch) => AddFirstSets(branch, sets) || canBeEmpty),
            Repetition repetition => AddFirstSets(repetition.Body, sets) || repetition.Min == 0,
            Group group => AddFirstSets(group.Body, sets),
            Atomic atomic => AddFirstSets(atomic.Body, sets),
            _ => true,
        };
    }

    private SearchValues<char> ImpossibleFirstCharacters()
    {
        List<CharacterSet> sets = [];
        if (AddFirstSets(_root, sets)) sets = [CharacterSet.Any];
        char[] impossible = [.. Enumerable.Range(0, 128).Where(code => !sets.Exists(set => set.Contains(code))).Select(code => (char)code)];
        return SearchValues.Create(impossible);
    }

    /// <summary>Returns whether the literal may continue after the part.</summary>
    private bool Append(RegexNode node, StringBuilder literal)
    {
        CheckStack();
        if (node is Character { Set: { Literal: { } letter } set })
        {
            if (set.IgnoresCase) _comparison = StringComparison.OrdinalIgnoreCase;
            return literal.Append(letter).Length < MaxLength;
        }

        _isAnchored |= node is Anchor { Kind: AnchorKind.TextStart };
        return node switch
        {
            Sequence sequence => Array.TrueForAll(sequence.Items, item => Append(item, literal)),
            Concatenation pair => Append(pair.First, literal) && Append(pair.Rest, literal),
            Group group => Append(group.Body, literal),
            _ => node is Anchor or Lookaround,
        };
    }
}
