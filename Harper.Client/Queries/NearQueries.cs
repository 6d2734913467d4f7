using System.Globalization;
using System.Linq.Expressions;
using System.Numerics;
using System.Text.Json;

namespace Harper.Client;

/// <summary>A record, and how far its vector is from the target of the search.</summary>
public sealed class Near<T>(T record, double distance) where T : class
{
    public T Record { get; } = record;

    public double Distance { get; } = distance;
}

/// <summary>Searches for near vectors. The distance has the measure of the attribute's index, or without one it is 1 less the cosine.</summary>
public static class NearQueries
{
    /// <summary>The records that have a vector, the nearest to the target first.</summary>
    public static IQuery<T> Nearest<T, TVector, TNumber>(this IQuery<T> query, Expression<Func<T, TVector>> vector, IEnumerable<TNumber> target)
        where T : class
        where TNumber : INumber<TNumber> => Own(query).OrderByDistance(vector, ListOf(target));

    /// <summary>The records whose vectors are at most so far from the target. Without another order the nearest come first.</summary>
    public static IQuery<T> Within<T, TVector, TNumber>(this IQuery<T> query, Expression<Func<T, TVector>> vector, IEnumerable<TNumber> target, double distance)
        where T : class
        where TNumber : INumber<TNumber> => Own(query).WhereWithin(vector, ListOf(target), distance);

    /// <summary>The records of a search with <see cref="Nearest"/> or <see cref="Within"/>, each with its distance.</summary>
    public static IAsyncEnumerable<Near<T>> WithDistances<T>(this IQuery<T> query) where T : class => Own(query).ReadWithDistances();

    private static JsonElement ListOf<TNumber>(IEnumerable<TNumber> target) where TNumber : INumber<TNumber> => JsonElement.Parse(
        $"[{string.Join(',', target.Select(number => TNumber.IsFinite(number)
            ? number.ToString(null, CultureInfo.InvariantCulture)
            : throw new ArgumentException($"A vector cannot hold {number}", nameof(target))))}]");

    private static Query<T> Own<T>(IQuery<T> query) where T : class =>
        query as Query<T> ?? throw new NotSupportedException("Only the tables of a HarperClient can be searched for near vectors");
}
