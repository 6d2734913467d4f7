using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

// The properties that releases had. They forward to the parts, so that compiled programs go on working. No product code sets them.
public sealed partial record SendingState
{
    /// <inheritdoc cref="SendingToOriginal4.AsksByEndedList"/>
    public bool AsksByEndedList => Kind == PeerKind.Original4 && SendingToOriginal4.AsksByEndedList(this);

    public ControlFrame.SubscriptionRequest? Request { get => Asked.Request; init => Asked = Asked with { Request = value }; }

    public ImmutableArray<NodeName> Origins { get => Asked.Origins; init => Asked = Asked with { Origins = value }; }

    public bool IsCopyAsked { get => Asked.IsCopyAsked; init => Asked = Asked with { IsCopyAsked = value }; }

    public ReadOnlyMemory<byte> Acknowledged { get => Asked.Acknowledged; init => Asked = Asked with { Acknowledged = value }; }

    public double? Confirmed { get => Confirmations.Position; init => Confirmations = Confirmations with { Position = value }; }

    public double? ConfirmedStored { get => Confirmations.Stored; init => Confirmations = Confirmations with { Stored = value }; }

    public double? ConfirmedAt { get => Confirmations.At; init => Confirmations = Confirmations with { At = value }; }

    public (double Position, TableFilter Filter)? Giving { get => Given.Giving; init => Given = Given with { Giving = value }; }

    public TableFilter Narrowed { get => Given.Narrowed; init => Given = Given with { Narrowed = value }; }

    public ImmutableHashSet<NodeName> Sources { get => Supply.Sources; init => Supply = Supply with { Sources = value }; }

    public bool GotMore { get => Supply.GotMore; init => Supply = Supply with { GotMore = value }; }

    public ImmutableDictionary<NodeName, double> AwayUntil { get => Supply.AwayUntil; init => Supply = Supply with { AwayUntil = value }; }

    public int Gaps { get => Dialects.V5.Gaps; init => Dialects = Dialects with { V5 = Dialects.V5 with { Gaps = value } }; }
}
