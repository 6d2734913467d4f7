using System.Collections.Immutable;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

// The properties that releases had. They forward to the parts, so that compiled programs go on working. No product code sets them.
public sealed partial record ReceivingState
{
    public bool IsOurs => Kind == PeerKind.Ours;

    public bool IsAbsentThere => ReceivingFromOurs.IsAbsentThere(this);

    public bool AwaitsVersion => Dialects.Original4.Stage == Original4Stage.AskingVersion;

    public bool CopyTurn
    {
        get => Copying.HasTurn;
        init => Copying = Copying with { Stage = !value ? CopyStage.None : Copying.HasTurn ? Copying.Stage : CopyStage.Asked };
    }

    public bool CopyEnding
    {
        get => Copying.Stage == CopyStage.Ending;
        init => Copying = Copying with { Stage = value ? CopyStage.Ending : CopyEnding ? CopyStage.Running : Copying.Stage };
    }

    public (double At, int Vain) LackingSought
    {
        get => (Dialects.Ours.At, Dialects.Ours.Vain);
        init => Dialects = Dialects with { Ours = new LackingSearch { At = value.At, Vain = value.Vain } };
    }

    public bool HasRequested { get => Asked.WasSent; init => Asked = Asked with { WasSent = value }; }

    public ImmutableArray<NodeName> Origins { get => Asked.Origins; init => Asked = Asked with { Origins = value }; }

    public ImmutableHashSet<NodeName> Excluded { get => Asked.Excluded; init => Asked = Asked with { Excluded = value }; }

    public TableFilter OwnTables { get => Asked.OwnTables; init => Asked = Asked with { OwnTables = value }; }

    public int Repeats { get => Asked.Repeats; init => Asked = Asked with { Repeats = value }; }

    public ImmutableHashSet<NodeName> Members { get => Relay.Members; init => Relay = Relay with { Members = value }; }

    public ImmutableHashSet<NodeName> Direct { get => Relay.Direct; init => Relay = Relay with { Direct = value }; }

    public ImmutableHashSet<NodeName> Mapped { get => Relay.Mapped; init => Relay = Relay with { Mapped = value }; }

    public ImmutableHashSet<NodeName> Distrusted { get => Relay.Distrusted; init => Relay = Relay with { Distrusted = value }; }

    public ImmutableHashSet<NodeName> Reported { get => Relay.Reported; init => Relay = Relay with { Reported = value }; }

    public bool CopyWanted { get => Wish.IsWanted; init => Wish = Wish with { IsWanted = value }; }

    public TableFilter? WidenedFrom { get => Wish.WidenedFrom; init => Wish = Wish with { WidenedFrom = value }; }

    public bool ResyncWanted { get => Wish.IsResync; init => Wish = Wish with { IsResync = value }; }

    public CopyCursor? Copy { get => Copying.Cursor; init => Copying = Copying with { Cursor = value }; }

    public int CopyNumber { get => Copying.Number; init => Copying = Copying with { Number = value }; }

    public CopyMeasure? CopyMeasure { get => Copying.Measure; init => Copying = Copying with { Measure = value }; }

    public (TableName Table, RecordKey Key)? LastCopied { get => Copying.LastRow; init => Copying = Copying with { LastRow = value }; }

    public CopyCursor? ResumedFrom { get => Copying.Resumes; init => Copying = Copying with { Resumes = value }; }

    public double? Since { get => Copying.Since; init => Copying = Copying with { Since = value }; }

    public int CopiesCompleted { get => Copying.Completed; init => Copying = Copying with { Completed = value }; }

    public bool HasCopied { get => Copying.IsDone; init => Copying = Copying with { IsDone = value }; }

    public double? CatchUpTo { get => CatchUp.To; init => CatchUp = CatchUp with { To = value }; }

    public double? SaidCaughtUp { get => CatchUp.Told; init => CatchUp = CatchUp with { Told = value }; }

    public double? Confirmed { get => Confirming.Durable; init => Confirming = Confirming with { Durable = value }; }

    public double LastReceived { get => Figures.LastReceived; init => Figures = Figures with { LastReceived = value }; }

    public double? LastReceivedAt { get => Figures.LastReceivedAt; init => Figures = Figures with { LastReceivedAt = value }; }

    public bool LastWasRecord { get => Figures.LastWasRecord; init => Figures = Figures with { LastWasRecord = value }; }

    public bool Drained { get => Figures.Drained; init => Figures = Figures with { Drained = value }; }

    public long Transactions { get => Figures.Transactions; init => Figures = Figures with { Transactions = value }; }

    public long Records { get => Figures.Records; init => Figures = Figures with { Records = value }; }

    public long CopiedBytes { get => Figures.CopiedBytes; init => Figures = Figures with { CopiedBytes = value }; }

    public long Dropped { get => Figures.Dropped; init => Figures = Figures with { Dropped = value }; }

    public long Quarantined { get => Figures.Quarantined; init => Figures = Figures with { Quarantined = value }; }

    public long Disbelieved { get => Figures.Disbelieved; init => Figures = Figures with { Disbelieved = value }; }

    public long Unknown { get => Figures.Unknown; init => Figures = Figures with { Unknown = value }; }

    public bool WasEmpty { get => Dialects.Original.WasEmpty; init => Dialects = Dialects with { Original = Dialects.Original with { WasEmpty = value } }; }

    public ImmutableHashSet<TableName> TheirTables
    {
        get => Dialects.Original.Tables;
        init => Dialects = Dialects with { Original = Dialects.Original with { Tables = value } };
    }

    public double? OwnWritesAskedAt
    {
        get => Dialects.Original.OwnWritesAskedAt;
        init => Dialects = Dialects with { Original = Dialects.Original with { OwnWritesAskedAt = value } };
    }

    public double CursorAt { get => Dialects.Original.CursorAt; init => Dialects = Dialects with { Original = Dialects.Original with { CursorAt = value } }; }

    public double? ClockAskedAt
    {
        get => Dialects.Original.ClockAskedAt;
        init => Dialects = Dialects with { Original = Dialects.Original with { ClockAskedAt = value } };
    }

    public double? ClockAtCopy
    {
        get => Dialects.Original.ClockAtCopy;
        init => Dialects = Dialects with { Original = Dialects.Original with { ClockAtCopy = value } };
    }

    public ImmutableDictionary<string, BlobProgress> Blobs
    {
        get => Dialects.Blobs.Contents;
        init => Dialects = Dialects with { Blobs = Dialects.Blobs with { Contents = value } };
    }

    public ImmutableList<AwaitingBlobs> Awaiting
    {
        get => Dialects.Blobs.Awaiting;
        init => Dialects = Dialects with { Blobs = Dialects.Blobs with { Awaiting = value } };
    }

    public double? Withheld { get => Dialects.Blobs.Withheld; init => Dialects = Dialects with { Blobs = Dialects.Blobs with { Withheld = value } }; }

    public long BlobFailures { get => Dialects.Blobs.Failures; init => Dialects = Dialects with { Blobs = Dialects.Blobs with { Failures = value } }; }

    public double? BlobFailureAt { get => Dialects.Blobs.FailedAt; init => Dialects = Dialects with { Blobs = Dialects.Blobs with { FailedAt = value } }; }

    public double? RelayWantedSince
    {
        get => Dialects.Original4.RelayWantedSince;
        init => Dialects = Dialects with { Original4 = Dialects.Original4 with { RelayWantedSince = value } };
    }

    public V5Capabilities? V5 { get => Dialects.V5.Announced; init => Dialects = Dialects with { V5 = Dialects.V5 with { Announced = value } }; }

    public ReadOnlyMemory<byte> AwaitedSetup
    {
        get => Dialects.V5.AwaitedSetup;
        init => Dialects = Dialects with { V5 = Dialects.V5 with { AwaitedSetup = value } };
    }

    public int Setups { get => Dialects.V5.Setups; init => Dialects = Dialects with { V5 = Dialects.V5 with { Setups = value } }; }

    public ImmutableDictionary<NodeName, double> AwaySince
    {
        get => Dialects.V5.AwaySince;
        init => Dialects = Dialects with { V5 = Dialects.V5 with { AwaySince = value } };
    }

    public double QuietAskedAt { get => Dialects.V5.QuietAskedAt; init => Dialects = Dialects with { V5 = Dialects.V5 with { QuietAskedAt = value } }; }
}
