using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Peers.Links;

/// <summary>The words with which a paused link is closed. The peer knows the pause by them, so they belong to the wire.</summary>
internal static class LinkPause
{
    private const string Words = "the link is paused on ";

    public static PeerClose Close(NodeName self) => new(PeerClose.Policy, Admission.Cut(Words + self));

    public static PeerConnectionError Error(NodeName self, double now) => new($"{PeerClose.Policy}", Close(self).Reason, now);

    public static bool Is(PeerConnectionError? error) => error is { IsRefusal: true } && error.Reason.StartsWith(Words, StringComparison.Ordinal);
}
