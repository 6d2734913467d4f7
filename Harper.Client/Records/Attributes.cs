namespace Harper.Client;

/// <summary>Marks the key of a record. Without it, the property with <c>[Key]</c> is the key, or else <c>Id</c>.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class PrimaryKeyAttribute : Attribute;

/// <summary>Marks a property that gets an index from <see cref="HarperClient.EnsureTableAsync"/>.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class IndexedAttribute : Attribute;

/// <summary>Marks a type for which <see cref="HarperClient.EnsureTableAsync"/> makes a table whose writes the whole cluster decides.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
public sealed class AgreedAttribute : Attribute;

/// <summary>Marks a property of an <see cref="AgreedAttribute">agreed</see> type of which no two records may have the same value.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class UniqueAttribute : Attribute;
