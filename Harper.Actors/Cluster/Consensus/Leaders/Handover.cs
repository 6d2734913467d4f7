using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>What a leader that has stepped down sends to its successor.</summary>
/// <param name="Term">The term that has ended.</param>
/// <param name="States">What the machines kept only in the leader's memory.</param>
internal sealed record Handover(long Term, MoveBackoff Backoff, List<Handover.State> States)
{
    public static Handover Read(Unpacker from) => new(
        from.Long(),
        MoveBackoff.Read(from),
        [.. from.List(each => new State((AgreedTopic)each.Byte(), each.Bytes()))]);

    public Packer Write(Packer to) =>
        Backoff.Write(to.Long(Term)).List(States, (each, state) => each.Byte((byte)state.Topic).Bytes(state.Bytes.Span));

    /// <summary>A class, because the code of a collection of structs would be compiled while writes wait.</summary>
    public sealed record State(AgreedTopic Topic, ReadOnlyMemory<byte> Bytes);
}
