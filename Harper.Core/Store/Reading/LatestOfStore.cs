using System.Buffers;
using Harper.Core.Storage;

namespace Harper.Core.Reading;

/// <summary>Stands in for a snapshot where only one read is made, which sees one moment by itself.</summary>
internal sealed class LatestOfStore(IOrderedStore store) : IStoreSnapshot
{
    public bool TryGet(Family family, ReadOnlySpan<byte> key, IBufferWriter<byte> value) => store.TryGet(family, key, value);

    public IStoreCursor Cursor(Family family) => store.Cursor(family);

    public void Dispose()
    {
    }
}
