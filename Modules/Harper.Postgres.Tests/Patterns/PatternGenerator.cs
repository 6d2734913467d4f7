namespace Harper.Tests.Postgres;

/// <summary>Generates valid patterns and short texts over a small alphabet, so that most patterns can match in several ways.</summary>
internal sealed class PatternGenerator(Random random)
{
    private readonly List<int> _closedGroups = [];
    private int _groups;

    public string Text() => Some(0, 9, () => Pick("a", "a", "a", "a", "b", "b", "b", "c", "A", " ", "\n", "😀", "É"));

    public string Flags() => Pick("", "", "", "", "i", "n", "w", "p");

    public string Like() => Some(0, 6, () => Pick("a", "b", "%", "%", "_", "😀", "é", @"\a"));

    public string Similar() => string.Join("#\"", Enumerable.Range(0, random.Next(1, 4))
        .Select(_ => Some(0, 3, () => Pick("a", "b*", "%", "%", "_", "_?", "(a|ab)+", "[^b%]*", "a*?", "[[:alpha:]]{1,2}", "a|%"))));

    public string Regex(bool hasReferences)
    {
        _closedGroups.Clear();
        _groups = 0;
        return Alternatives(depth: random.Next(1, 4), captures: true);

        string Alternatives(int depth, bool captures) =>
            Some(1, 4, () => Atom(depth, captures)) + (random.Next(4) == 0 ? "|" + Some(0, 3, () => Atom(depth, captures)) : "");

        string Atom(int depth, bool captures) => random.Next(20) switch
        {
            < 6 when depth > 0 => Group(depth - 1, captures) + Quantifier(),
            6 or 7 when depth > 0 => $"(?:{Alternatives(depth - 1, captures)}){Quantifier()}",
            8 when depth > 0 => $"(?{Pick("=", "!", "<=", "<!")}{Alternatives(depth - 1, captures: false)})",
            9 => Pick("^", "$", @"\y", @"\Y", @"\m", @"\M", @"\A", @"\Z"),
            > 12 when hasReferences && captures && _closedGroups.Count > 0 => $@"\{Pick([.. _closedGroups])}{Quantifier()}",
            _ => Pick("a", "a", "b", "ab", ".", ".", "[ab]", "[^a]", @"\w", @"\W", "[[:upper:]😀]", "[b-é]") + Quantifier(),
        };

        string Group(int depth, bool captures)
        {
            var number = captures ? ++_groups : 0;
            var body = Alternatives(depth, captures);
            if (captures) _closedGroups.Add(number);
            return $"({body})";
        }
    }

    private string Quantifier() => random.Next(5) < 2 ? ""
        : Pick("*", "*", "*", "+", "+", "?", "?", "{2}", "{0,2}", "{1,3}", "{2,}", "{1,1}", "{1}", "{0}") + Pick("", "", "?");

    private string Some(int min, int below, Func<string> next) => string.Concat(Enumerable.Range(0, random.Next(min, below)).Select(_ => next()));

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
