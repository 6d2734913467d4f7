namespace Harper.Core.Sessions;

/// <summary>The result of consecutive requests of a receiving session, which the writer answers together.</summary>
/// <param name="Confirmed">The highest position among them that this node may confirm to the peer as durable; null when none of them carried a
/// position.</param>
/// <param name="CopyCompleted">The end of the copy is among them.</param>
/// <param name="Failure">The first request that was refused. The requests after it were not tried.</param>
public sealed record AppliedBatch(int Count, long Bytes, double? Confirmed, bool CopyCompleted, Commit.CommitResult.Rejected? Failure);
