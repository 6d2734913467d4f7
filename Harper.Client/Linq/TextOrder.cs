using System.Runtime.CompilerServices;

namespace Harper.Client;

/// <summary>Lets an operator that runs in the program order texts as a node does: by code point, in no culture.</summary>
internal static class TextOrder
{
    /// <summary>
    /// The comparer for an operator that was given this one; null: the type's own. <see cref="StringComparer.Ordinal"/> is replaced too, since a node runs
    /// it, and it would put an emoji before U+FF21, by the first of its two UTF-16 units.
    /// </summary>
    public static IComparer<T>? For<T>(IComparer<T>? given) => IsOfNode(given) ? Comparers<T>.ByCodePoint : given;

    public static bool IsOfNode<T>(IComparer<T>? given) => given is null || ReferenceEquals(given, StringComparer.Ordinal);

    private static int CompareTexts(string? one, string? other)
    {
        if (one is null || other is null) return string.CompareOrdinal(one, other);
        var same = one.AsSpan().CommonPrefixLength(other);
        return same == one.Length || same == other.Length ? one.Length - other.Length : Weight(one[same]) - Weight(other[same]);

        static int Weight(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
    }

    /// <summary>Compares texts, tuples such as <c>(dog.Breed, dog.Age)</c>, and other values that can say it for any object. Null: these cannot.</summary>
    private static int? CompareObjects(object? one, object? other)
    {
        if (one is string text && other is string otherText) return CompareTexts(text, otherText);
        if (one is not ITuple tuple || other is not ITuple otherTuple || tuple.Length != otherTuple.Length)
            return one is null or IComparable ? Comparer<object?>.Default.Compare(one, other) : null;
        for (var place = 0; place < tuple.Length; place++)
        {
            var order = CompareObjects(tuple[place], otherTuple[place]);
            if (order != 0) return order;
        }
        return 0;
    }

    private static class Comparers<T>
    {
        /// <summary>Null for a type that holds no text.</summary>
        public static readonly IComparer<T>? ByCodePoint = Create();

        private static IComparer<T>? Create()
        {
            var type = Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T);
            if (type == typeof(string)) return (IComparer<T>)(object)Comparer<string?>.Create(CompareTexts);
            if (!type.IsAssignableFrom(typeof(string)) && !type.IsAssignableTo(typeof(ITuple))) return null;
            return Comparer<T>.Create((one, other) => CompareObjects(one, other) ?? Comparer<T>.Default.Compare(one, other));
        }
    }
}
