namespace Harper.Core.Sql.Postgres;

/// <summary>The label of an enum, or an address: a text that is ordered by another one.</summary>
internal sealed class PgRankedText(string text, string rank) : PgValue
{
    public string Rank => rank;

    protected override object?[] Parts => [text, rank];

    public override int CompareTo(PgValue other) => other is PgRankedText its ? string.CompareOrdinal(rank, its.Rank) : 1;

    public override bool Equals(object? obj) => obj is PgRankedText other && rank == other.Rank;

    public override int GetHashCode() => rank.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => text;
}
