using Harper.Core.Sql.Indexes;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>The keys of an array in a GIN index: one for each element that is not null, since a null matches nothing.</summary>
internal sealed class ArrayKeyExtractor(PgType element) : IKeyExtractor
{
    private const int MaxKeyBytes = 256;

    /// <summary>Every array contains the empty one, so that needs a key too.</summary>
    private static readonly byte[] EmptyArray = [1];

    /// <summary>All elements that cannot be encoded share this key.</summary>
    private static readonly byte[] OtherElement = [2];

    public IEnumerable<byte[]> KeysOf(object value) => value is object?[] { Length: 0 } ? [EmptyArray] : ElementKeys(value);

    public bool Supports(string operation) => operation is "@>" or "&&" or "<@" or "=";

    public IEnumerable<SoughtKey[]> RequiredKeys(string operation, object operand) => operation switch
    {
        "&&" => [[.. ElementKeys(operand)]],
        "<@" => [[.. ElementKeys(operand), EmptyArray]],
        "=" => KeysOf(operand).Select(key => new SoughtKey[] { key }),
        _ => ElementKeys(operand).Select(key => new SoughtKey[] { key }),
    };

    private IEnumerable<byte[]> ElementKeys(object array)
    {
        var key = new ByteBuilder(32);
        foreach (var item in PgMatrix.ElementsOf(array).OfType<object>())
        {
            var hasKey = IndexKeyCodec.TryWrite(element.EqualityKey(item), key.Clear());
            yield return hasKey ? key.Slice(0, Math.Min(key.Length, MaxKeyBytes)).ToArray() : OtherElement;
        }
    }
}
