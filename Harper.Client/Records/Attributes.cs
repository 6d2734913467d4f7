namespace Harper.Client;

/// <summary>Marks the key of a record. Without it, the property <c>Id</c> is the key.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class PrimaryKeyAttribute : Attribute;

/// <summary>Marks a property that gets an index when <see cref="HarperClient.EnsureTableAsync"/> creates the table.</summary>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class IndexedAttribute : Attribute;
