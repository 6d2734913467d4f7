using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What happens to a sending session.</summary>
public abstract record SendingEvent
{
    private SendingEvent()
    {
    }

    public sealed record FrameReceived(ControlFrame Frame) : SendingEvent;

    /// <summary>The peers that have everything that is here and not in the log, because this node copied it from them on sockets that are still open.</summary>
    public sealed record SourcesChanged(ImmutableHashSet<NodeName> Peers) : SendingEvent;

    /// <param name="IsApart">Some member whose changes of the database should come here does not stream them.</param>
    public sealed record ReachChanged(bool IsApart) : SendingEvent
    {
        /// <summary>The members that do not stream to this node.</summary>
        public ImmutableHashSet<NodeName> Away { get; init; } = [];
    }

    /// <summary>This node began to copy the database from another node, or the copy ended.</summary>
    public sealed record OwnCopyChanged(bool Copying) : SendingEvent;

    /// <summary>The catalog of the database changed. A session on <c>system</c> hears this of every database.</summary>
    public sealed record SchemaChanged(DatabaseName Database) : SendingEvent;

    /// <summary>On <c>system</c>: more tables of a database may go to the peer than before.</summary>
    public sealed record DatabaseOpened(DatabaseName Database) : SendingEvent;

    public sealed record FilterChanged(TableFilter Filter) : SendingEvent;

    /// <summary>The walk is over, and all rows are on their way. The stream follows by itself.</summary>
    public sealed record CopySent : SendingEvent
    {
        public static readonly CopySent Instance = new();
    }

    /// <summary>The stream ended: the log has a gap, a frame could not be made, the socket failed.</summary>
    /// <param name="OwnSeen">Not null: the peer has changes of this node up to this version, which this node's log does not have (rule 16).</param>
    public sealed record StreamBroken(string Reason, double? OwnSeen = null) : SendingEvent
    {
        /// <summary>The log does not have what was asked for. A copy would help.</summary>
        public bool IsGap { get; init; }
    }

    /// <summary>The writer judged the peer's claim that changes of this node are lost here.</summary>
    /// <param name="Reason">What led to the claim.</param>
    /// <param name="Refusal">Why the claim is not believed; null when it is.</param>
    /// <param name="Changed">The claim was news to the writer.</param>
    public sealed record ClaimJudged(string Reason, string? Refusal, bool Changed = true) : SendingEvent
    {
        public static ClaimJudged Of(string reason, CommitResult result) => new(reason, (result as CommitResult.Rejected)?.Message, result is CommitResult.Applied { Changed: true });
    }

    /// <summary>An operator wants the whole database sent to the peer, whatever the peer asks for.</summary>
    public sealed record CopyAsked : SendingEvent
    {
        public static readonly CopyAsked Instance = new();
    }

    public sealed record Tick : SendingEvent
    {
        public static readonly Tick Instance = new();
    }
}
