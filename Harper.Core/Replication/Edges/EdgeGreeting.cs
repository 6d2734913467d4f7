using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Edges;

/// <summary>Both ends name their filter among their capabilities, and refuse a peer that names another or none. So no older node ever passes one.</summary>
internal static class EdgeGreeting
{
    /// <summary>The beginning of the reason, by which the peer knows it.</summary>
    public const string Differ = "the filters on rows differ";

    public const string Swapped = "edge and hub were swapped: end the filter, and wait for the copies first";

    private const string Capability = "rows-1:";

    public static ControlFrame.PeerName With(ControlFrame.PeerName name, RowFilter? filter, TableFilter? declined = null)
    {
        if (filter is null || name.Announcement is not { } ours) return name;
        var capabilities = ours.Capabilities.Add(Capability + filter.Id);
        return name with { Announcement = ours with { Capabilities = capabilities, Declined = declined ?? TableFilter.None } };
    }

    /// <summary>Null: the peer has the same filter, or neither has one.</summary>
    public static SessionClose? Refusal(ControlFrame.PeerName name, RowFilter? filter, NodeName self)
    {
        var theirs = name.Announcement?.Capabilities.FirstOrDefault(each => each.StartsWith(Capability, StringComparison.Ordinal));
        if (theirs?[Capability.Length..] == filter?.Id) return null;
        var why = filter is null ? $"{self} has none" : theirs is not null ? "give both nodes the same"
            : name.Announcement is null ? $"{name.Node} is an original, which can have none" : $"{name.Node} has none, or is too old for one";
        return new SessionClose(ConnectionEndKind.Refused, SessionClose.Policy, Admission.Cut($"{Differ}: {why}"));
    }
}
