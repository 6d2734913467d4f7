using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A text that is compared and ordered by another one, such as the label of an enum or an address.</summary>
internal sealed class PgRankedText(string text, string? rank) : PgValue
{
    private readonly ColumnType? _type;

    /// <summary>For a type that <see cref="TypeDescriptor.HasCostlyRank"/>.</summary>
    public PgRankedText(string text, ColumnType type) : this(text, rank: null) => _type = type;

    public string Rank => rank ??= _type!.RankOf(text) ?? throw Misfit(text, $"of type {_type}");

    /// <summary>Where the functions of its type may keep an immutable parsed form.</summary>
    public object? Parsed { get; set; }

    protected override object?[] Parts => [text, Rank];

    public override int CompareTo(PgValue other) => other is PgRankedText its ? SqlOrder.Compare(Rank, its.Rank) : 1;

    public override bool Equals(object? obj) => obj is PgRankedText other && Rank == other.Rank;

    public override int GetHashCode() => Rank.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => text;
}
