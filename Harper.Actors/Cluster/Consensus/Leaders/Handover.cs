using System.Collections.Immutable;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>What a leader that has stepped down sends to its successor.</summary>
/// <param name="Term">The term that has ended.</param>
/// <param name="States">What the machines kept only in the leader's memory.</param>
internal sealed record Handover(long Term, MoveBackoff Backoff, ImmutableDictionary<AgreedTopic, ReadOnlyMemory<byte>> States)
{
    public static Handover Read(Unpacker from) => new(
        from.Long(),
        MoveBackoff.Read(from),
        from.List(each => KeyValuePair.Create((AgreedTopic)each.Byte(), each.Bytes())).ToImmutableDictionary());

    public Packer Write(Packer to) =>
        Backoff.Write(to.Long(Term)).List(States, (each, state) => each.Byte((byte)state.Key).Bytes(state.Value.Span));
}
