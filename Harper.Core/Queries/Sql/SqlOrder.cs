using System.Numerics;

namespace Harper.Core.Sql;

/// <summary>The order and equality of values: null, booleans, numbers and dates, texts by code point, lists, objects. Indexes have the same order.</summary>
internal sealed class SqlOrder : IEqualityComparer<object?>
{
    public static readonly SqlOrder Equality = new();

    /// <summary>Null: the values are of different kinds or null, so that neither is less than the other.</summary>
    public static int? Between(object? left, object? right) =>
        left is not null && (Rank(left) == Rank(right) || (right is not null && (HasOwnRank(left) || HasOwnRank(right)))) ? Compare(left, right) : null;

    public static int Compare(object? left, object? right) => (left, right) switch
    {
        (double one, double other) => one.CompareTo(other),
        (string one, string other) => CompareTexts(one, other),
        (bool one, bool other) => one.CompareTo(other),
        (object?[] one, object?[] other) => CompareLists(one, other),
        (SqlObject one, SqlObject other) => CompareLists(Sorted(one), Sorted(other)),
        (SqlOpaque one, SqlOpaque other) => one.Encoded.AsSpan().SequenceCompareTo(other.Encoded),
        (Postgres.PgValue one, Postgres.PgValue other) => one.CompareTo(other),
        _ when IsNumber(left) && IsNumber(right) => CompareNumbers(left, right),
        _ => Rank(left) - Rank(right),
    };

    public static int Compare(object? left, object? right, Syntax.Direction direction) =>
        (left is null || right is null ? direction.NullsLast : direction.Descending) ? -Compare(left, right) : Compare(left, right);

    public static bool IsNumber(object? value) => value is double or BigInteger or SqlDate or Postgres.PgFarTime;

    bool IEqualityComparer<object?>.Equals(object? x, object? y) => Compare(x, y) == 0;

    public int GetHashCode(object? obj)
    {
        var hash = new HashCode();
        if (IsNumber(obj)) hash.Add(SqlValue.Number(obj));
        else if (obj is SqlOpaque opaque) hash.AddBytes(opaque.Encoded);
        else if ((obj is SqlObject members ? Sorted(members) : obj) is not object?[] list) hash.Add(obj);
        else foreach (var item in list) hash.Add(GetHashCode(item));
        return hash.ToHashCode();
    }

    /// <summary>It is comparable with the other values of its SQL type, and follows them.</summary>
    private static bool HasOwnRank(object value) => value is Postgres.PgNonFinite or Postgres.PgMatrix;

    private static int Rank(object? value) => value switch
    {
        null => 0,
        bool => 1,
        double or BigInteger or SqlDate => 2,
        string => 3,
        object?[] => 4,
        SqlObject => 5,
        Postgres.PgFarTime => 2,
        _ => 6,
    };

    private static object?[] Sorted(SqlObject members) =>
        [.. members.OrderBy(member => member.Key, StringComparer.Ordinal).SelectMany(member => new[] { member.Key, member.Value })];

    private static int CompareNumbers(object? left, object? right)
    {
        var (one, other) = (SqlValue.Number(left)!.Value, SqlValue.Number(right)!.Value);
        return one != other || !double.IsInteger(one) ? one.CompareTo(other) : (left as BigInteger? ?? new BigInteger(one)).CompareTo(right as BigInteger? ?? new BigInteger(other));
    }

    private static int CompareTexts(string one, string other)
    {
        var same = one.AsSpan().CommonPrefixLength(other);
        return same == one.Length || same == other.Length ? one.Length - other.Length : Weight(one[same]) - Weight(other[same]);

        static int Weight(char letter) => char.IsSurrogate(letter) ? letter + 0x10000 : letter;
    }

    private static int CompareLists(object?[] one, object?[] other)
    {
        for (var index = 0; index < Math.Min(one.Length, other.Length); index++)
            if (Compare(one[index], other[index]) is var order and not 0) return order;
        return one.Length - other.Length;
    }
}
