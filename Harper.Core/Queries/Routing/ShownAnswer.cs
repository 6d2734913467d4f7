using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Routing;

/// <summary>An answer that has no rows whose stamps could tell a session what it has seen.</summary>
/// <param name="Versions">For each origin a version that no change in the answer is later than.</param>
internal sealed record ShownAnswer(ImmutableDictionary<NodeName, double> Versions, ReadOnlyMemory<byte> Body)
{
    /// <exception cref="InvalidDataException">The bytes are no such answer.</exception>
    public static ShownAnswer Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var versions = RoutingBytes.ReadVector(ref from);
        return versions.Values.All(double.IsFinite) ? new ShownAnswer(versions, from.Rest()) : throw new InvalidDataException("A version is no number.");
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>(Body.Length + 128);
        var to = new StoredWriter(bytes);
        RoutingBytes.Write(to, Versions);
        to.Bytes(Body.Span);
        return bytes.WrittenMemory;
    }
}
