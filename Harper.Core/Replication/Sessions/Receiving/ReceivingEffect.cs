using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>What a receiving session wants done, in this order.</summary>
public abstract record ReceivingEffect
{
    private ReceivingEffect()
    {
    }

    public sealed record Send(ControlFrame Frame) : ReceivingEffect;

    /// <summary>Hand the request to the writer after everything before it, and answer with <see cref="ReceivingEvent.Applied"/>.</summary>
    /// <param name="Request">Null: there is nothing to commit, only a position that is durable once everything before it is.</param>
    /// <param name="Position">A position of the peer's log, to be confirmed once it is durable.</param>
    public sealed record Apply(CommitRequest? Request, double? Position, long Bytes) : ReceivingEffect;

    /// <summary>The peer announced tables of another database, as happens on <c>system</c>. Make that database if it replicates and is not here.</summary>
    public sealed record EnsureElsewhere(DatabaseName Database, ImmutableArray<AnnouncedTable> Tables) : ReceivingEffect
    {
        /// <inheritdoc cref="ControlFrame.DbSchema.HasRows"/>
        internal bool HasRows { get; init; }

        /// <inheritdoc cref="ControlFrame.DbSchema.DropsDoneUpTo"/>
        internal double? DropsDoneUpTo { get; init; }
    }

    /// <summary>To the coordinator: this session is ready for its turn.</summary>
    public sealed record AskTurn(bool Copy) : ReceivingEffect;

    /// <summary>To the coordinator: the source does not answer, perhaps because it copies from another node itself. Let another session try.</summary>
    public sealed record PassTurn : ReceivingEffect
    {
        public static readonly PassTurn Instance = new();
    }

    /// <summary>To the coordinator: the copy of this session is durable to its end.</summary>
    public sealed record CopyEnded : ReceivingEffect
    {
        public static readonly CopyEnded Instance = new();
    }

    public sealed record RunOperation(ControlFrame.OperationRequest Request) : ReceivingEffect;

    /// <summary>Remember the trace until its transaction is committed, if this node traces.</summary>
    public sealed record ContinueTrace(ControlFrame.TraceParent Trace) : ReceivingEffect;

    /// <summary>For the log, once.</summary>
    public sealed record Alarm(string Text) : ReceivingEffect;

    public sealed record Close(SessionClose Reason) : ReceivingEffect;
}
