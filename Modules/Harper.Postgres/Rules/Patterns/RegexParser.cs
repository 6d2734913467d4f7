using static Harper.Core.Sql.Postgres.RegexNode;
using static Harper.Core.Sql.Postgres.RegexReader;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses PostgreSQL's advanced regular expressions, and the extensions that released versions accept (ADR 62).</summary>
internal sealed class RegexParser
{
    private const string OpenParenthesis = "parentheses () not balanced", BadQuantifier = "quantifier operand invalid";
    private const string BadName = "invalid group name";

    private static readonly (string Token, AnchorKind Kind)[] Anchors =
    [
        (@"\A", AnchorKind.TextStart), (@"\Z", AnchorKind.TextEnd), (@"\z", AnchorKind.TextEnd),
        (@"\m", AnchorKind.WordStart), ("[[:<:]]", AnchorKind.WordStart),
        (@"\M", AnchorKind.WordEnd), ("[[:>:]]", AnchorKind.WordEnd),
        (@"\y", AnchorKind.WordBoundary), (@"\Y", AnchorKind.NoWordBoundary), (@"\G", AnchorKind.SearchStart),
    ];

    private readonly RegexReader _reader;
    private readonly Dictionary<int, RegexNode> _closedGroups = [];
    private readonly List<string> _names = [];

    /// <summary>Set for a pattern whose groups PostgreSQL cannot number. Lookarounds then capture, and named groups come last.</summary>
    private readonly Dictionary<string, int>? _numbers;

    private int _groups, _groupsInLookarounds, _lookaroundDepth, _atomicDepth;
    private bool _needsRenumbering, _needsInterpreter, _hasReferences, _hasInlineOptions;

    private RegexParser(RegexReader reader, Dictionary<string, int>? numbers) => (_reader, _numbers) = (reader, numbers);

    private bool Captures => _lookaroundDepth == 0 || _numbers is not null;

    public static (RegexNode Root, int[] Groups, bool HasStandardReferences, bool IsInterpreted) Parse(
        string pattern, RegexFlags flags, bool isAscii)
    {
        var parser = new RegexParser(new RegexReader(pattern, flags, isAscii), numbers: null);
        var root = parser.Pattern();
        if (!parser._needsRenumbering && !parser._needsInterpreter)
            return (root, [.. Enumerable.Range(1, parser._groups)], parser._hasReferences && root.Backtracks, false);
        var numbers = parser.NumberGroups();
        parser = new RegexParser(new RegexReader(pattern, flags, isAscii), numbers);
        root = parser.Pattern();
        return (root, [.. numbers.Values.Distinct().Order()], false, parser._needsInterpreter || parser._hasReferences);
    }

    private static bool IsName(string text) => text.Length > 0 && text.All(letter => CharacterClasses.IsWord(letter));

    private static Repetition AnyText() => new(new Character(CharacterSet.Any), 0, Unbounded, default);

    /// <summary>Maps the names and numbers of all groups to their numbers. A name gets the first number that is free.</summary>
    private Dictionary<string, int> NumberGroups()
    {
        var numbers = Enumerable.Range(1, _groups + _groupsInLookarounds).ToDictionary(number => $"{number}");
        foreach (var name in _names.Where(name => char.IsAsciiDigit(name[0])))
            numbers[name] = name[0] != '0' && int.TryParse(name, out var number) ? number : throw Invalid(BadName);
        var free = 1;
        foreach (var name in _names.Where(name => !char.IsAsciiDigit(name[0])))
        {
            while (!numbers.TryAdd($"{free}", free)) free++;
            numbers[name] = free;
        }

        return numbers;
    }

    private RegexNode Pattern()
    {
        if (!_reader.Flags.IsLiteral) LeadingOptions();
        if (_reader.Flags.IsLiteral)
        {
            List<RegexNode> characters = [];
            while (!_reader.Rest.IsEmpty) characters.Add(new Character(_reader.Set()));
            return new Sequence([.. characters]);
        }

        var root = Alternatives();
        return _reader.Rest.IsEmpty ? root : throw Invalid(OpenParenthesis);
    }

    private void LeadingOptions()
    {
        if (_reader.Take("***="))
        {
            _reader.Flags = _reader.Flags.With("q");
            return;
        }

        _reader.Take("***:");
        if (_reader.Rest is not ['(', '?', .. var rest]) return;
        var length = rest.IndexOfAnyExceptInRange('a', 'z');
        if (length <= 0 || rest[length] != ')') return;
        _reader.Take("(?");
        _reader.Flags = _reader.Flags.With(_reader.Until(")"));
    }

    private RegexNode Alternatives()
    {
        CheckStack();
        List<RegexNode> branches = [Branch()];
        while (_reader.Take("|")) branches.Add(Branch());
        return branches is [var only] ? only : new Alternation([.. branches], _atomicDepth > 0);
    }

    /// <summary>Adjacent atoms without groups that agree in greediness take their longest or shortest match together.</summary>
    private RegexNode Branch()
    {
        List<RegexNode> parts = [], run = [];
        var ofRun = Greediness.None;
        for (_reader.SkipLayout(); _reader.Rest is [not ('|' or ')'), ..]; _reader.SkipLayout())
        {
            var atom = Quantified();
            var conflicts = ofRun != Greediness.None && atom.Greediness != Greediness.None && atom.Greediness != ofRun;
            if (conflicts || atom.IsMixed || atom.HasGroups || atom.Backtracks || _atomicDepth > 0)
            {
                EndRun();
                parts.Add(atom);
                continue;
            }

            run.Add(atom);
            if (ofRun == Greediness.None) ofRun = atom.Greediness;
        }

        EndRun();
        var branch = parts is [.., var last] ? last : new Sequence([]);
        for (var index = parts.Count - 2; index >= 0; index--) branch = new Concatenation(parts[index], branch, _atomicDepth > 0);
        return branch;

        void EndRun()
        {
            if (run.Count > 0) parts.Add(run is [var only] ? only : new Sequence([.. run]));
            run.Clear();
            ofRun = Greediness.None;
        }
    }

    private RegexNode Quantified()
    {
        if (Bounds() is not null) throw Invalid(BadQuantifier);
        var isParenthesized = _reader.Take("(");
        var atom = isParenthesized ? Parenthesized() : Atom();
        _reader.SkipLayout();
        if (Bounds() is not var (min, max, isExact)) return atom;
        if (min > max) throw Invalid("invalid repetition count(s)");
        _reader.SkipLayout();
        var greediness = _reader.Take("?") ? Greediness.NonGreedy : Greediness.Greedy;
        if (isExact) greediness = Greediness.None;
        if (max == 0) return new Sequence([]);
        if (atom is BackReference reference && !isParenthesized && _numbers is null) return reference.Repeated(min, max, greediness);

        // PostgreSQL ignores {1,1} on a group of fixed length at the end of a branch.
        _reader.SkipLayout();
        var isLastGroup = atom is { HasGroups: true, Greediness: Greediness.None } && _reader.Rest is [] or ['|' or ')', ..];
        return (min, max) == (1, 1) && (isExact || isLastGroup) ? atom : new Repetition(atom, min, max, greediness);
    }

    private (int Min, int Max, bool IsExact)? Bounds()
    {
        if (_reader.Take("*")) return (0, Unbounded, false);
        if (_reader.Take("+")) return (1, Unbounded, false);
        if (_reader.Take("?")) return (0, 1, false);
        var start = _reader.Position;
        if (_reader.Take("{") && Count() is { } min)
        {
            var isExact = !_reader.Take(",");
            var max = isExact ? min : Count() ?? Unbounded;
            if (_reader.Take("}")) return (min, max, isExact);
        }

        _reader.Position = start;
        return null;

        int? Count()
        {
            _reader.SkipLayout();
            var count = _reader.Number();
            _reader.SkipLayout();
            return count;
        }
    }

    private RegexNode Atom()
    {
        var byLine = _reader.Flags.AnchorsMatchLines;
        if (_reader.Take("^")) return new Anchor(byLine ? AnchorKind.LineStart : AnchorKind.TextStart);
        if (_reader.Take("$")) return new Anchor(byLine ? AnchorKind.LineEnd : AnchorKind.TextEnd);
        _needsInterpreter |= _reader.Rest is ['\\', 'G', ..];
        foreach (var (token, kind) in Anchors)
            if (_reader.Take(token)) return new Anchor(kind);
        if (_reader.Take(@"\k<")) return Reference(NumberOf(_reader.Until(">")));
        if (_reader.Take(@"\k'")) return Reference(NumberOf(_reader.Until("'")));
        foreach (var (name, group) in _reader.Rest is ['\\', '<' or '\'', ..] ? _numbers ?? [] : [])
            if (_reader.Take($@"\<{name}>") || _reader.Take($@"\'{name}'")) return Reference(group);
        if (_reader.Rest is ['\\', >= '1' and <= '9', ..])
        {
            // Several digits are an octal escape unless there are that many groups.
            var start = _reader.Position++;
            if (_reader.Number() is { } number && (number <= Math.Max(9, _groups) || _numbers?.ContainsValue(number) == true))
                return Reference(_numbers is null ? number : NumberOf($"{number}"));
            _reader.Position = start;
        }

        return new Character(_reader.Set());
    }

    /// <summary>Returns -1 until the groups are numbered.</summary>
    private int NumberOf(string name)
    {
        _needsRenumbering = true;
        if (_numbers is null) return -1;
        return _numbers.TryGetValue(name.TrimStart('0'), out var number) ? number : throw Invalid("invalid backreference number");
    }

    private BackReference Reference(int number)
    {
        var group = _closedGroups.GetValueOrDefault(number);
        _hasReferences = true;
        _needsRenumbering |= group is null || _lookaroundDepth > 0;
        var superset = group is null || _hasInlineOptions || _names.Count > 0 ? AnyText() : group;
        return new BackReference(number, superset) { IgnoresCase = _reader.Flags.IgnoresCase };
    }

    private RegexNode Parenthesized()
    {
        if (_reader.Take("?:")) return Body();
        if (_reader.Take("?=")) return Look(isBehind: false, isNegated: false);
        if (_reader.Take("?!")) return Look(isBehind: false, isNegated: true);
        if (_reader.Take("?<=")) return Look(isBehind: true, isNegated: false);
        if (_reader.Take("?<!")) return Look(isBehind: true, isNegated: true);
        if (_reader.Take("?<")) return Named(_reader.Until(">", BadQuantifier));
        if (_reader.Take("?'")) return Named(_reader.Until("'", BadQuantifier));
        if (_reader.Take("?>")) return new Atomic(BodyWithin(ref _atomicDepth));
        if (_reader.Take("?(")) return Conditional();
        if (_reader.Take("?")) return InlineOptions();
        if (_reader.Flags.CapturesOnlyNamed) return Body();
        if (Captures) return Capturing(++_groups);
        _groupsInLookarounds++;
        return Body();
    }

    private RegexNode Body()
    {
        var outer = _reader.Flags;
        var body = Alternatives();
        _reader.Flags = outer;
        return _reader.Take(")") ? body : throw Invalid(OpenParenthesis);
    }

    private RegexNode BodyWithin(ref int depth)
    {
        depth++;
        var body = Body();
        depth--;
        return body;
    }

    private Lookaround Look(bool isBehind, bool isNegated) => new(BodyWithin(ref _lookaroundDepth), isBehind, isNegated);

    private Group Capturing(int number) => new(_closedGroups[number] = Body(), number);

    /// <summary>Parses a named group, or a balancing group with <c>name-other</c> or <c>-other</c>.</summary>
    private Group Named(string names)
    {
        var (name, other) = names.Split('-') is [var first, var second] ? (first, second) : (names, null);
        var isUnnamed = name is "" && other is not null;
        if (!isUnnamed && !_names.Contains(name)) _names.Add(IsName(name) ? name : throw Invalid(BadName));
        if (other is null) return Capturing(NumberOf(name));
        _needsInterpreter = true;
        return new Group(Body(), isUnnamed ? -1 : NumberOf(name)) { Balanced = NumberOf(other) };
    }

    /// <summary>Parses <c>(?(condition)yes|no)</c>. A reference that is repeated zero times tests whether its group has matched.</summary>
    private Alternation Conditional()
    {
        CheckStack();
        var condition = _reader.Rest is ['?', ..] ? Parenthesized() : GroupTestOrBody();
        var yes = Guarded(Branch(), isNegated: false);
        var no = Guarded(_reader.Take("|") ? Branch() : new Sequence([]), isNegated: true);
        return _reader.Take(")") ? new Alternation([yes, no], _atomicDepth > 0) : throw Invalid(OpenParenthesis);

        Concatenation Guarded(RegexNode branch, bool isNegated) =>
            new(new Lookaround(condition, isBehind: false, isNegated), branch, _atomicDepth > 0);
    }

    private RegexNode GroupTestOrBody()
    {
        var start = _reader.Position;
        var name = _reader.Until(")");
        if (IsName(name) && (char.IsAsciiDigit(name[0]) || _numbers?.ContainsKey(name) != false))
            return Reference(NumberOf(name)).Repeated(0, 0, default);
        _reader.Position = start;
        _needsInterpreter = true;
        return Body();
    }

    /// <summary>Parses <c>(?i-s)</c> and <c>(?i:…)</c>.</summary>
    private RegexNode InlineOptions()
    {
        var (outer, isOn) = (_reader.Flags, true);
        if (_reader.Rest is [')', ..]) throw Invalid(BadQuantifier);
        _hasInlineOptions = true;
        for (; _reader.Rest is [not (')' or ':') and var letter, ..]; _reader.Position++)
        {
            if (letter is '+' or '-') isOn = letter == '+';
            _reader.Flags = char.ToLowerInvariant(letter) switch
            {
                'i' => _reader.Flags with { IgnoresCase = isOn },
                'm' => _reader.Flags with { AnchorsMatchLines = isOn },
                's' => _reader.Flags with { DotStopsAtNewline = !isOn },
                'x' => _reader.Flags with { IsExpanded = isOn },
                'n' => _reader.Flags with { CapturesOnlyNamed = isOn },
                '+' or '-' => _reader.Flags,
                _ => throw Invalid("invalid embedded option"),
            };
        }

        if (_reader.Take(")")) return new Sequence([]);
        _reader.Take(":");
        var body = Body();
        _reader.Flags = outer;
        return body;
    }
}
