using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;

namespace Harper.Core.TextSearch;

/// <summary>The bits of the last argument of ts_rank. Each names what the rank is divided by.</summary>
[Flags]
internal enum RankNormalization { None = 0, LogLength = 1, Length = 2, CoverDistance = 4, Unique = 8, LogUnique = 16, RankPlusOne = 32 }

/// <summary>Computes ts_rank and ts_rank_cd. Each step has the precision that it has in PostgreSQL, so that ties are the same.</summary>
/// <param name="weights">Of D, C, B and A.</param>
internal sealed class DocumentRanking(TsVector vector, TsQuery query, float[] weights, RankNormalization normalization, SqlRun run)
{
    /// <summary>The sum of 1/n² over all n.</summary>
    private const double SumOfInverseSquares = 1.64493406685;

    private const int MaxNearDistance = 100, BytesPerHit = 100;

    /// <summary>PostgreSQL ranks one of the terms that have the same lexeme. In a longer query, an unstable sort decides which.</summary>
    private const int MaxStablySortedTerms = 6;

    private static readonly Occurrence[] Stripped = [new(Occurrence.MaxPosition)];

    private int Length => vector.Lexemes.Sum(lexeme => Math.Max(1, lexeme.Occurrences.Length));

    public float ByFrequency()
    {
        if (vector.Lexemes is [] || query == TsQuery.Empty) return 0;
        var terms = query.Terms.DistinctBy(term => term.Text).OrderBy(term => term.Text, TsVector.Order).ToList();
        if (query.Terms.Length > Math.Max(terms.Count, MaxStablySortedTerms)) RefuseAmbiguousTerms();
        var rank = terms.Count > 1 && query is TsQuery.Binary { Operator: not QueryOperator.Or } ? OfPairs(terms) : OfSingleTerms(terms);
        if (Has(RankNormalization.LogLength)) rank = (float)(rank / Math.Log(Length + 1, 2));
        if (Has(RankNormalization.Length)) rank /= Length;
        if (Has(RankNormalization.Unique)) rank /= vector.Lexemes.Length;
        if (Has(RankNormalization.LogUnique)) rank = (float)(rank / Math.Log(vector.Lexemes.Length + 1, 2));
        return Has(RankNormalization.RankPlusOne) ? rank / (rank + 1) : rank;
    }

    public float ByCoverDensity()
    {
        var (rank, covers, closeness, lastMiddle) = (0d, 0, 0d, 0d);
        foreach (var cover in Covers(Hits()))
        {
            var (first, last) = (cover[0].At.Position, cover[^1].At.Position);
            var otherWords = last - first - (cover.Count - 1);
            if (otherWords < 0) otherWords = (cover.Count - 1) / 2;
            rank += cover.Count / cover.Sum(hit => 1d / weights[hit.At.Weight]) / (1 + otherWords);
            var middle = (first + last) / 2d;
            if (covers++ > 0 && middle > lastMiddle) closeness += 1 / (middle - lastMiddle);
            lastMiddle = middle;
        }

        if (covers == 0) return 0;
        if (Has(RankNormalization.LogLength)) rank /= Math.Log(Length + 1);
        if (Has(RankNormalization.Length)) rank /= Length;
        if (Has(RankNormalization.CoverDistance) && closeness > 0) rank /= covers / closeness;
        if (Has(RankNormalization.Unique)) rank /= vector.Lexemes.Length;
        if (Has(RankNormalization.LogUnique)) rank /= Math.Log(vector.Lexemes.Length + 1, 2);
        return (float)(Has(RankNormalization.RankPlusOne) ? rank / (rank + 1) : rank);
    }

    private static float Nearness(int distance) =>
        distance is 0 or > MaxNearDistance ? 1e-30f : (float)(1 / (1.005 + (0.05 * Math.Exp((distance / 1.5) - 2))));

    private bool Has(RankNormalization option) => (normalization & option) != 0;

    private void RefuseAmbiguousTerms()
    {
        foreach (var repeated in query.Terms.GroupBy(term => term.Text))
        {
            if (repeated.DistinctBy(term => term.IsPrefix).ToList() is [var one, var other] && OccurrencesOf(one).Count() != OccurrencesOf(other).Count())
                throw PgError.NotServed("ts_rank of a long query that has a lexeme both with and without :*", "remove one of them, or use ts_rank_cd");
        }
    }

    private IEnumerable<Occurrence[]> OccurrencesOf(TsQuery.Term term)
    {
        var (start, end) = vector.Find(term);
        return vector.Lexemes[start..end].Select(lexeme => lexeme.Occurrences is [] ? Stripped : lexeme.Occurrences);
    }

    /// <summary>The nth occurrence counts 1/n², except that the heaviest counts in full.</summary>
    private float OfSingleTerms(List<TsQuery.Term> terms)
    {
        var rank = 0f;
        foreach (var occurrences in terms.SelectMany(OccurrencesOf))
        {
            var (sum, heaviest, shareOfHeaviest) = (0f, -1f, 0f);
            for (var nth = 1; nth <= occurrences.Length; nth++)
            {
                var weight = weights[occurrences[nth - 1].Weight];
                var share = weight / (nth * nth);
                sum += share;
                if (weight > heaviest) (heaviest, shareOfHeaviest) = (weight, share);
            }

            rank = (float)(rank + ((heaviest + sum - shareOfHeaviest) / SumOfInverseSquares));
        }

        return rank / terms.Count;
    }

    /// <summary>Combines the scores of all pairs of occurrences like independent probabilities.</summary>
    private float OfPairs(List<TsQuery.Term> terms)
    {
        float? rank = null;
        List<Occurrence[]> earlier = [];
        foreach (var term in terms)
        {
            var lexemes = OccurrencesOf(term).ToList();
            foreach (var score in lexemes.SelectMany(own => earlier.SelectMany(other => Scores(own, other))))
                rank = rank is { } known ? (float)(1d - ((1d - known) * (1d - score))) : score;

            // PostgreSQL pairs later terms with only the last lexeme of a prefix.
            earlier.AddRange(lexemes.TakeLast(1));
        }

        return rank ?? 1e-20f;
    }

    private IEnumerable<float> Scores(Occurrence[] ones, Occurrence[] others)
    {
        run.Host.CheckDeadline();
        return from one in ones
               from other in others
               where one.Position != other.Position || ones == Stripped || others == Stripped
               select MathF.Sqrt(weights[one.Weight] * weights[other.Weight] * Nearness(Math.Abs(one.Position - other.Position)));
    }

    private List<Hit> Hits()
    {
        List<(TsQuery.Term Term, int Lexeme, Occurrence At)> found = [];
        foreach (var term in query.Terms)
        {
            for (var (lexeme, end) = vector.Find(term); lexeme < end; lexeme++)
            {
                run.Make(BytesPerHit * vector.Lexemes[lexeme].Occurrences.Length);
                foreach (var at in vector.Lexemes[lexeme].Occurrences)
                    if (term.Accepts(at.Weight)) found.Add((term, lexeme, at));
            }
        }

        var sorted = found.OrderBy(one => (one.At.Position, one.At.Weight, one.Lexeme));
        return [.. sorted.GroupBy(one => (one.At, one.Lexeme), one => one.Term, (key, terms) => new Hit(key.At, terms))];
    }

    /// <summary>The shortest runs of hits that satisfy the query.</summary>
    private IEnumerable<List<Hit>> Covers(List<Hit> hits)
    {
        for (var start = 0; Extend(start, hits.Count, step: 1) is { } end; start++)
        {
            start = Extend(end, start - 1, step: -1) ?? start;
            yield return hits[start..(end + 1)];
        }

        int? Extend(int from, int limit, int step)
        {
            var window = new CoverWindow();
            for (var index = from; index != limit; index += step)
            {
                run.Host.CheckDeadline();
                foreach (var term in hits[index].Terms) window.Add(term, hits[index].At.Position);
                if (window.Satisfies(query)) return index;
            }

            return null;
        }
    }

    private sealed record Hit(Occurrence At, IEnumerable<TsQuery.Term> Terms);
}
