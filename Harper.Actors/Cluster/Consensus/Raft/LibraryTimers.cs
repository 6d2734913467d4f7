using System.Runtime.CompilerServices;
using DotNext.Diagnostics;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Harper.Actors.Consensus;

/// <summary>The private fields of the Raft library that delay an election. A leadership transfer overrides them (ADR 52).</summary>
internal static class LibraryTimers<TMember>
    where TMember : class, IRaftClusterMember, IDisposable
{
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "electionTimeout")]
    public static extern ref int ElectionTimeoutMs(RaftCluster<TMember> cluster);

    /// <summary>A voter refuses all votes for an election timeout after this time.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "lastUpdated")]
    public static extern ref Timestamp LeaderHeardAt(RaftCluster<TMember> cluster);
}
