using System.Buffers;
using System.Security.Cryptography;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>
/// The bytes of one Raft entry or snapshot that a peer sends ahead in parts, over any number of connections. Raft sees nothing
/// of them until the whole call is assembled. Any thread may use it.
/// </summary>
internal sealed class StagedPayload(int maxBytes)
{
    private const long LifetimeMs = 300_000;

    private readonly Lock _lock = new();
    private ArrayBufferWriter<byte> _bytes = new();
    private Guid _hash;
    private long _usedAt;

    public static Guid HashOf(ReadOnlySpan<byte> payload) => new(SHA256.HashData(payload).AsSpan(0, 16));

    /// <summary>Answers <see cref="VoterCall.Stage"/> with the offset at which the sender must continue.</summary>
    public int Add(Unpacker from)
    {
        var (hash, offset, part) = (from.Id(), from.Int(), from.Rest());
        if (offset > maxBytes - part.Length) throw new VoterLinkException("the entry is larger than replication.maxPayload");
        lock (_lock)
        {
            if (hash != _hash) (_hash, _bytes) = (hash, new());
            if (offset == _bytes.WrittenCount) _bytes.Write(part.Span);
            _usedAt = Environment.TickCount64;
            return _bytes.WrittenCount;
        }
    }

    /// <summary>Returns the call that a <see cref="VoterCall.Staged"/> stands for. The payload stays, in case of a retry.</summary>
    public (VoterCall Call, Unpacker Fields) Assemble(Unpacker from)
    {
        var (hash, call, head) = (from.Id(), (VoterCall)from.Byte(), from.Rest());
        if (call is not (VoterCall.Append or VoterCall.Snapshot)) throw new VoterLinkException("this call cannot be sent in parts");
        lock (_lock)
        {
            if (HashOf(_bytes.WrittenSpan) == hash) return (call, new Unpacker((byte[])[.. head.Span, .. _bytes.WrittenSpan]));
            _bytes = new();
            throw new VoterLinkException("it does not have all parts of the entry");
        }
    }

    public void DropIfUnused()
    {
        lock (_lock)
        {
            if (_bytes.WrittenCount > 0 && Environment.TickCount64 - _usedAt > LifetimeMs) _bytes = new();
        }
    }
}
