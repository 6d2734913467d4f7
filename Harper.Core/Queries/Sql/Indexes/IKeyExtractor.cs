namespace Harper.Core.Sql.Indexes;

/// <summary>
/// An operator class of inverted indexes: it defines the keys of a value, and the keys that a condition needs.
/// Every row that the index finds is tested again, so different values may share a key.
/// </summary>
internal interface IKeyExtractor
{
    IEnumerable<byte[]> KeysOf(object value);

    bool Supports(string operation);

    /// <summary>For <c>value operation operand</c>: a matching value has at least one key of each group. Without groups, any value may match.</summary>
    IEnumerable<SoughtKey[]> RequiredKeys(string operation, object operand);
}

/// <param name="IsPrefix">It stands for all keys that begin with these bytes.</param>
internal readonly record struct SoughtKey(byte[] Bytes, bool IsPrefix = false)
{
    public static implicit operator SoughtKey(byte[] key) => new(key);
}
