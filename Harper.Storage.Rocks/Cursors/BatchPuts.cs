using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>Reads the puts of one family from an encoded write batch, so that a batch need not keep its keys twice.</summary>
internal ref struct BatchPuts(ReadOnlySpan<byte> batch, uint familyId)
{
    private const int HeaderBytes = 12;
    private const byte LogData = 0x3, Delete = 0x4, Put = 0x5, DeleteRange = 0xE;

    private ReadOnlySpan<byte> _rest = batch[HeaderBytes..];

    public ReadOnlySpan<byte> Key { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    public bool MoveNext()
    {
        while (!_rest.IsEmpty)
        {
            var tag = _rest[0];
            if (tag is not (LogData or Delete or Put or DeleteRange))
                throw new StoreException(StoreFault.Failed, $"a write batch has an entry of the unknown type {tag}");
            _rest = _rest[1..];
            var id = tag == LogData ? 0 : SevenBits.Take(ref _rest);
            Key = TakeBytes();
            Value = tag is Put or DeleteRange ? TakeBytes() : default;
            if (tag == Put && id == familyId) return true;
        }

        return false;
    }

    private ReadOnlySpan<byte> TakeBytes()
    {
        var length = (int)SevenBits.Take(ref _rest);
        var bytes = _rest[..length];
        _rest = _rest[length..];
        return bytes;
    }
}
