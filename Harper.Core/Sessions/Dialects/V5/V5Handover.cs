using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Sessions;

/// <summary>What a receiving session with v5 leaves to the next one, because no stored position says it.</summary>
public sealed record V5Handover
{
    public static readonly V5Handover None = new();

    private const int MaxPatience = 16;

    internal bool WantsCopy { get; init; }

    internal bool WantsResync { get; init; }

    /// <summary>The next copy repeats one in which v5 could not read a content yet.</summary>
    internal bool RepeatsCopy { get; init; }

    /// <summary>v5 left the request unanswered, so it may not serve the database (<see cref="V5Probe"/>).</summary>
    internal bool WasUnanswered { get; init; }

    /// <summary>v5 has answered although the database has no tables there.</summary>
    internal bool ServesNoTables { get; init; }

    /// <summary>How many times the usual wait v5 has to begin a copy. A slow node would otherwise be left on every socket.</summary>
    internal int Patience { get; init; } = 1;

    /// <inheritdoc cref="ReceivingState.AwaySince"/>
    internal ImmutableDictionary<NodeName, double> AwaySince { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>The files that v5 could not read yet, and on how many sockets.</summary>
    internal ImmutableDictionary<string, int> BlobTries { get; init; } = ImmutableDictionary<string, int>.Empty;

    public static V5Handover Of(ReceivingState ended)
    {
        var before = ended.Context.Before;
        if (ended.Kind != PeerKind.Original5) return ended.Kind == PeerKind.Unknown || ended.AwaitsVersion ? before : None;
        var open = ended.HasCopied ? None : before;
        var lostRows = ended.Awaiting.FindAll(waiting => waiting.IsCopied && (ended.HasCopied || ended.CopyEnding));
        return new V5Handover
        {
            WantsCopy = ended.CopyWanted || open.WantsCopy || !lostRows.IsEmpty,
            WantsResync = ended.ResyncWanted || open.WantsResync || (before.WantsResync && !lostRows.IsEmpty),
            RepeatsCopy = open.RepeatsCopy || lostRows.Exists(row => V5BlobRetries.Holds(ended, row)),
            WasUnanswered = ended.Probe == ProbeState.Unanswered,
            ServesNoTables = ended is { Probe: ProbeState.Answered, TheirTables.IsEmpty: true },
            Patience = ended is { CopyTurn: true, Copy: null, Leaving: not null } ? Math.Min(2 * open.Patience, MaxPatience) : open.Patience,
            AwaySince = ended.AwaySince,
            BlobTries = ended.BlobTries,
        };
    }
}
