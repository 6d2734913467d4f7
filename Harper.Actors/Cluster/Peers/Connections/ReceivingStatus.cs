using Harper.Core.Sessions;

namespace Harper.Actors.Peers;

/// <summary>A receiving session as its status shows it.</summary>
internal static class ReceivingStatus
{
    /// <summary>A message that is older than this when it arrives belongs to a backlog.</summary>
    private const double InStepMs = 1500;

    public static string Words(ReceivingState state) => state.Phase switch
    {
        ReceivingPhase.Naming => "handshaking",
        ReceivingPhase.Waiting when state.AwaitsVersion => "asking for its version",
        _ when state.AwaitsDatabase => "waiting for the peer to have the database",
        ReceivingPhase.Waiting => "waiting for a copy to end",
        ReceivingPhase.Requested => "asking",
        ReceivingPhase.Copying => "copying",
        ReceivingPhase.Streaming => state.CatchUpTo is null ? "streaming" : "catching up after the copy",
        _ => "closed",
    };

    public static ConnectionStatus Of(ReceivingState state, ReceivingConnection connection, double now, string? lastError)
    {
        var traffic = connection.Socket.Traffic;
        return new ConnectionStatus
        {
            Direction = ConnectionDirection.Receiving,
            Peer = connection.Peer,
            Database = connection.Database.Name,
            Number = connection.Number,
            State = Words(state),
            PeerKind = state.Kind,
            // When the peer has no such database, there is nothing that could cross. The peer says at once when that changes.
            Connected = state.Phase is ReceivingPhase.Copying or ReceivingPhase.Streaming || state.AwaitsDatabase,
            CopiesCompleted = state.CopiesCompleted,
            OwnWritesAsked = state.OwnWritesAsked,
            LatencyMs = connection.Socket.Latency?.TotalMilliseconds,
            Origins = state.Origins,
            LastReceivedVersion = state.LastReceived,
            LastReceivedAt = state.LastReceivedAt,
            LastWasRecord = state.LastWasRecord,
            LastCommitConfirmed = state.Confirmed,
            Copying = state.Phase == ReceivingPhase.Copying || state.CatchUpTo is not null,
            CopyProgress = ProgressOf(state),
            LagMs = Lag(state, now),
            AwaitsBlobs = !state.Awaiting.IsEmpty,
            AwaitsDatabase = state.AwaitsDatabase,
            HasBacklog = HasBacklog(state, now),
            IsLevel = IsLevel(state, now),
            PendingTransactions = state.Pending,
            PendingBytes = state.PendingBytes,
            BytesIn = traffic.BytesReceived,
            BytesOut = traffic.BytesSent,
            CopiedBytes = state.CopiedBytes,
            Transactions = state.Transactions,
            Records = state.Records,
            Dropped = state.Dropped,
            Disbelieved = state.Disbelieved,
            Quarantined = state.Quarantined,
            LastLivenessAt = now - traffic.LastMoved.TotalMilliseconds,
            UnknownMessages = state.Unknown,
            BlobFailures = state.BlobFailures,
            LastBlobFailureAt = state.BlobFailureAt,
            LastProgressAt = state.MadeProgress ? state.ProgressAt : null,
            LastError = lastError,
        };
    }

    private static CopyProgress? ProgressOf(ReceivingState state)
    {
        if (state.Copy is not { } copy) return null;
        var progress = new CopyProgress(copy.Table, copy.Rows, copy.Bytes, state.CopyMeasure?.TotalRows) { Since = state.CopyMeasure?.Since };
        if (copy.Table == Core.Snapshots.SnapshotRules.AfterAllTables) return progress with { Table = null, SnapshotBytes = copy.Bytes };
        return state.Copying.Snapshot is { Manifest: { } manifest, Offset: var offset }
            ? progress with { Rows = manifest.RowsIn(offset), Bytes = offset, SnapshotBytes = manifest.Bytes }
            : progress;
    }

    /// <summary>A long silence also ends a backlog, because the peer's clock may be ahead of its last log entry.</summary>
    public static bool HasBacklog(ReceivingState state, double now) =>
        state is { Transactions: > 0 } and not { Drained: true, Pending: 0 } && (state.Confirming.Durable ?? 0) < state.Theirs?.Head
        && now - state.LastReceivedAt < state.Dialect.SilenceOfLevelPeer(state.Context.Deadlines);

    /// <inheritdoc cref="ConnectionStatus.IsLevel"/>
    public static bool IsLevel(ReceivingState state, double now)
    {
        if (!state.IsFlowing) return state.AwaitsDatabase;

        // An empty log has no position to state.
        if (state.Drained || state.LastReceivedAt - state.LastReceived <= InStepMs || state is { Theirs.Head: 0, Transactions: 0 }) return true;
        return now - state.LastReceivedAt >= state.Dialect.SilenceOfLevelPeer(state.Context.Deadlines);
    }

    /// <summary>
    /// How far this node is behind. Positions and versions are times, so this is how old the last change was when it came, while more is coming or not yet
    /// durable.
    /// </summary>
    public static double Lag(ReceivingState state, double now)
    {
        if (state.Phase is not (ReceivingPhase.Streaming or ReceivingPhase.Copying) || state.LastReceivedAt is not { } at || state.LastReceived <= 0) return 0;
        var behind = Math.Max(0, at - state.LastReceived);
        if (state.Pending > 0) return Math.Max(behind, now - at);
        return !state.Drained && now - at < InStepMs && behind > InStepMs ? behind : 0;
    }
}
