using Harper.Actors.Mqtt.Stored;
using Harper.Core.Messages;
using Harper.Core.Mqtt;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Where a publish that may be sent again came from: a change with the place before it, or the retained records of a subscription.</summary>
internal sealed record DeliverySource(DeliveryName Name, LogPlace? Place, Subscription? Walker = null, WalkPlace? Walk = null)
{
    /// <summary>Null: it was sent for no shared subscription.</summary>
    public ShareSeat? Seat { get; init; }

    /// <summary>Null: it is the session's own, and not one that another member has left.</summary>
    public Inheritance? Inheritance { get; init; }

    /// <summary>Null: the change is told for the first time.</summary>
    public LateChanges? Late { get; init; }
}
