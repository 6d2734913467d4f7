namespace Harper.Client;

/// <summary>Marks the key of a record. Without it, the property with <c>[Key]</c> is the key, or else <c>Id</c>.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class PrimaryKeyAttribute : Attribute;

/// <summary>Marks a property that gets an index from <see cref="HarperClient.EnsureTableAsync"/>.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class IndexedAttribute : Attribute;
