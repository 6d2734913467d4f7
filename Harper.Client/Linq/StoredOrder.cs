using System.Diagnostics.CodeAnalysis;

namespace Harper.Client;

/// <summary>Says for searches and for SQL which values have the same order on a node as in C#.</summary>
internal static class StoredOrder
{
    /// <summary>Enumerations count as their numbers. A <see cref="TimeSpan"/> and a <see cref="Version"/> are texts of another order.</summary>
    private static readonly HashSet<Type> Types =
    [
        typeof(bool), typeof(char), typeof(string), typeof(Guid), typeof(DateTime), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly),
        typeof(sbyte), typeof(byte), typeof(short), typeof(ushort), typeof(int), typeof(uint), typeof(long), typeof(ulong),
        typeof(Half), typeof(float), typeof(double), typeof(decimal),
    ];

    /// <summary>A node can tell which of two such values is the greater. Of an <c>object</c> only the node knows what it holds.</summary>
    public static bool Compares(NodeValue value) =>
        value.PlainType == typeof(object) || ((value.PlainType.IsEnum || Types.Contains(value.PlainType)) && value.IsPlain);

    /// <summary>A node can sort by it. A type that C# cannot sort has only the order of its stored form.</summary>
    public static bool Sorts(NodeValue value) => Compares(value) || !HasOwnOrder(value.PlainType);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "An interface that was trimmed gives the program no order either.")]
    private static bool HasOwnOrder(Type type) =>
        Array.Exists(type.GetInterfaces(), face =>
            face == typeof(IComparable) || (face.IsGenericType && face.GetGenericTypeDefinition() == typeof(IComparable<>)));
}
