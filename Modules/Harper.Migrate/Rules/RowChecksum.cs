using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Harper.Migrate;

/// <summary>Adds up the hashes of the lines of a COPY. The sum does not depend on their order, so neither server has to sort.</summary>
internal sealed class RowChecksum : IDisposable
{
    private readonly IncrementalHash _line = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public (long Rows, UInt128 Sum) Value { get; private set; }

    public void Append(ReadOnlySpan<byte> data)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        while (data.IndexOf((byte)'\n') is >= 0 and var end)
        {
            _line.AppendData(data[..end]);
            _line.GetHashAndReset(hash);
            Value = (Value.Rows + 1, Value.Sum + BinaryPrimitives.ReadUInt128LittleEndian(hash));
            data = data[(end + 1)..];
        }

        _line.AppendData(data);
    }

    public void Dispose() => _line.Dispose();
}
