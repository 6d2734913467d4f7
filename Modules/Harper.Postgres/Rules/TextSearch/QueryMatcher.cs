namespace Harper.Core.TextSearch;

/// <summary>Tests a query against a document or a part of one.</summary>
/// <param name="positionsOf">Where a term occurs. Null if it occurs, but its positions were stripped.</param>
internal sealed class QueryMatcher(Func<TsQuery.Term, List<int>?> positionsOf)
{
    public static bool Matches(TsVector vector, TsQuery query, Action checkDeadline) => new QueryMatcher(term =>
    {
        if (term.IsPrefix) checkDeadline();
        List<int> positions = [];
        var (start, end) = vector.Find(term);
        foreach (var lexeme in vector.Lexemes.AsSpan(start..end))
        {
            if (lexeme.Occurrences is []) return null;
            foreach (var (position, weight) in lexeme.Occurrences)
                if (term.Accepts(weight)) positions.Add(position);
        }

        return positions;
    }).Matches(query);

    public bool Matches(TsQuery query)
    {
        TsQuery.CheckStack();
        return query switch
        {
            TsQuery.Term term => positionsOf(term) is not [],
            TsQuery.Not not => !Matches(not.Operand),
            TsQuery.Binary { Operator: QueryOperator.And } both => Matches(both.Left) && Matches(both.Right),
            TsQuery.Binary { Operator: QueryOperator.Or } either => Matches(either.Left) || Matches(either.Right),
            TsQuery.Binary phrase => Locate(phrase) is { IsEmpty: false },
            _ => false,
        };
    }

    /// <summary>Where a part of a phrase matches. Null if that depends on stripped positions.</summary>
    private Ends? Locate(TsQuery query)
    {
        TsQuery.CheckStack();
        if (query is TsQuery.Term term) return positionsOf(term) is { } positions ? new Ends(positions) : null;
        if (query is TsQuery.Not not) return Locate(not.Operand)?.Inverted();

        var binary = (TsQuery.Binary)query;
        var (left, right) = (Locate(binary.Left), Locate(binary.Right));
        var isOr = binary.Operator == QueryOperator.Or;
        if (!isOr && (left is { IsEmpty: true } || right is { IsEmpty: true })) return new Ends([]);
        if (left is null || right is null) return null;
        if (binary.Operator == QueryOperator.Phrase) return left.WidenedTo(left.Width + binary.Distance + right.Width).Intersect(right);

        // The operands of & and | begin at the same position.
        var width = Math.Max(left.IsEmpty ? 0 : left.Width, right.IsEmpty ? 0 : right.Width);
        (left, right) = (left.WidenedTo(width), right.WidenedTo(width));
        return isOr ? left.Inverted().Intersect(right.Inverted()).Inverted() : left.Intersect(right);
    }

    /// <summary>The positions at which matches end.</summary>
    /// <param name="Width">The distance from the first lexeme of a match to its last.</param>
    /// <param name="IsComplement">Matches end at all other positions.</param>
    private sealed record Ends(List<int> Positions, int Width = 0, bool IsComplement = false)
    {
        public bool IsEmpty => Positions.Count == 0 && !IsComplement;

        public Ends Inverted() => this with { IsComplement = !IsComplement };

        public Ends WidenedTo(int width) => new(Positions.ConvertAll(position => position + width - Width), width, IsComplement);

        public Ends Intersect(Ends other) => (IsComplement, other.IsComplement) switch
        {
            (true, true) => new([.. Positions.Union(other.Positions)], Width, IsComplement: true),
            (true, false) => new([.. other.Positions.Except(Positions)], Width),
            (false, true) => new([.. Positions.Except(other.Positions)], Width),
            _ => new([.. Positions.Intersect(other.Positions)], Width),
        };
    }
}

/// <summary>A growing part of a document. It is a cover once it satisfies the query.</summary>
internal sealed class CoverWindow
{
    private static readonly List<int> Nowhere = [];

    private readonly Dictionary<TsQuery.Term, List<int>> _positions = [];

    public void Add(TsQuery.Term term, int position)
    {
        if (_positions.TryGetValue(term, out var known)) known.Add(position);
        else _positions[term] = [position];
    }

    public bool Satisfies(TsQuery query) => new QueryMatcher(term => _positions.GetValueOrDefault(term, Nowhere)).Matches(query);
}
