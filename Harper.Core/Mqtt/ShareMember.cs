using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Mqtt;

/// <summary>
/// The time for which one connection was a member of a shared subscription. The version of a message and these times say whose it is, so all nodes choose
/// the same member without asking each other, also long afterwards.
/// </summary>
/// <param name="Group">The filter, with the name of the share.</param>
internal sealed record ShareMember(string Group, string Client, string Node, double Since)
{
    /// <summary>When the connection ended; null: it has not.</summary>
    public double? Until { get; init; }

    /// <summary>When the subscription ends, which a durable session keeps beyond its connection; null: not known yet.</summary>
    public double? Left { get; init; }

    public uint ExpirySeconds { get; init; }

    /// <summary>The client that gets a message: one that was connected, or else one whose session waits. Null: the group had no member.</summary>
    /// <remarks>Each member draws a lot, and the highest wins. So a reader that lacks a member's row may take too many messages, but never too few.</remarks>
    public static string? Choose(IEnumerable<ShareMember> members, Stamp stamp, int index)
    {
        var message = StableHash.Mix(BitConverter.DoubleToUInt64Bits(stamp.Version) ^ StableHash.Of(stamp.Origin.Value)) + (ulong)index;
        (bool IsConnected, ulong Lot) best = default;
        string? chosen = null;
        foreach (var member in members)
        {
            if (stamp.Version < member.Since || stamp.Version >= member.Left) continue;
            var drawn = (!(stamp.Version >= member.Until), StableHash.Mix(StableHash.Mix(message) ^ StableHash.Of(member.Client)));
            if (chosen is null || drawn.CompareTo(best) > 0) (best, chosen) = (drawn, member.Client);
        }
        return chosen;
    }

    public ShareMember Disconnected(double at) => this with { Until = at, Left = at + (ExpirySeconds * 1000d) };

    public ShareMember Ended(double at) => this with { Until = Math.Min(Until ?? at, at), Left = Math.Min(Left ?? at, at) };
}
