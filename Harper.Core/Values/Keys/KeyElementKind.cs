namespace Harper.Core.Keys;

/// <summary>The kinds of elements in a key.</summary>
public enum KeyElementKind : byte
{
    Null,
    Boolean,
    Number,
    BigInteger,
    Text,

    /// <summary>Raw bytes, as the original stores binary keys. Such an element is always the whole key.</summary>
    Binary,
}
