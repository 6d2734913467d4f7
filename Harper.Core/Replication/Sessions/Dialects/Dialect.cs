using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// How one kind of peer speaks the protocol. The handshake chooses the dialect, and shared code asks it wherever peers differ (docs/internals/sessions.md).
/// </summary>
internal sealed class Dialect
{
    public static readonly Dialect Ours = new(PeerKind.Ours, new ReceivingFromOurs(), new SendingToOurs(), knowsOurOperations: true);
    public static readonly Dialect Original4 = new(PeerKind.Original4, new ReceivingFromOriginal4(), new SendingToOriginal4(), knowsOurOperations: false);
    public static readonly Dialect V5 = new(PeerKind.Original5, new ReceivingFromV5(), new SendingToV5(), knowsOurOperations: false);

    /// <summary>Until the peer has named itself, a session assumes no more than all originals have in common.</summary>
    public static readonly Dialect Unnamed = new(PeerKind.Unknown, new ReceivingFromOriginal(), new SendingToOriginal(), knowsOurOperations: null);

    private Dialect(PeerKind kind, ReceivingDialect receiving, SendingDialect sending, bool? knowsOurOperations) =>
        (Kind, Receiving, Sending, KnowsOurOperations) = (kind, receiving, sending, knowsOurOperations);

    public PeerKind Kind { get; }

    public ReceivingDialect Receiving { get; }

    public SendingDialect Sending { get; }

    /// <summary>Whether the peer runs what this system adds for its own nodes, such as digests and the control plane; null: that is not known yet.</summary>
    public bool? KnowsOurOperations { get; }

    public static Dialect Of(PeerKind kind) => kind switch
    {
        PeerKind.Ours => Ours,
        PeerKind.Original4 => Original4,
        PeerKind.Original5 => V5,
        _ => Unnamed,
    };

    /// <summary>Before 5.2.1, v5 names itself as 4.7 does. The dialect of 4.7 finds that out, and hands the session over.</summary>
    public static Dialect Of(ControlFrame.PeerName name) => Greeting.AnnouncementIn(name) is not null ? Ours : name.V5 is not null ? V5 : Original4;

    /// <summary>How soon a peer of this dialect is dialled again.</summary>
    public ReconnectPolicy Reconnect(ReconnectPolicy policy) => KnowsOurOperations == false ? policy.TowardsOriginals : policy;
}

internal static class PeerKindDialect
{
    extension(PeerKind kind)
    {
        public Dialect Dialect => Dialect.Of(kind);
    }
}
