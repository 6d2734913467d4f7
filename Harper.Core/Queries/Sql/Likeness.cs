namespace Harper.Core.Sql;

/// <summary>Whether one value can stand for another. Equality is not enough for that: 1.0 equals 1.00, a month 30 days, and a date its number.</summary>
internal sealed class Likeness : IEqualityComparer<object?>
{
    public static readonly Likeness Comparer = new();

    public static bool Holds(object? left, object? right) => ReferenceEquals(left, right) || (left, right) switch
    {
        (object?[] one, object?[] other) => one.AsSpan().SequenceEqual(other, Comparer),
        (SqlObject one, SqlObject other) => one.Keys.SequenceEqual(other.Keys) && one.Values.SequenceEqual(other.Values, Comparer),
        (Postgres.PgValue one, _) => one.Equals(right) && $"{one}" == $"{right}",
        _ => (left is SqlDate) == (right is SqlDate) && SqlOrder.Compare(left, right) == 0,
    };

    bool IEqualityComparer<object?>.Equals(object? x, object? y) => Holds(x, y);

    public int GetHashCode(object? obj) => SqlOrder.Equality.GetHashCode(obj);
}
