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

    /// <inheritdoc cref="V5State.AwaySince"/>
    internal ImmutableDictionary<NodeName, double> AwaySince { get; init; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>The files that v5 could not read yet, and on how many sockets.</summary>
    internal ImmutableDictionary<string, int> BlobTries { get; init; } = ImmutableDictionary<string, int>.Empty;

    public static V5Handover Of(ReceivingState ended)
    {
        var before = ended.Context.Before;
        if (ended.Kind != PeerKind.Original5) return ended.Kind == PeerKind.Unknown || ended.AwaitsVersion ? before : None;
        var (v5, blobs, copy) = (ended.Dialects.V5, ended.Dialects.Blobs, ended.Copying);
        var open = copy.IsDone ? None : before;
        var lostRows = blobs.Awaiting.FindAll(waiting => waiting.IsCopied && (copy.IsDone || copy.Stage == CopyStage.Ending));
        return new V5Handover
        {
            WantsCopy = ended.Wish.IsWanted || open.WantsCopy || !lostRows.IsEmpty,
            WantsResync = ended.Wish.IsResync || open.WantsResync || (before.WantsResync && !lostRows.IsEmpty),
            RepeatsCopy = open.RepeatsCopy || lostRows.Exists(blobs.Holds),
            WasUnanswered = v5.Probe == ProbeState.Unanswered,
            ServesNoTables = v5.Probe == ProbeState.Answered && ended.Dialects.Original.Tables.IsEmpty,
            Patience = copy.Stage == CopyStage.Asked && v5.Stage == V5Stage.Leaving ? Math.Min(2 * open.Patience, MaxPatience) : open.Patience,
            AwaySince = v5.AwaySince,
            BlobTries = v5.BlobTries,
        };
    }
}
