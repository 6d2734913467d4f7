using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;

namespace Harper.Core.Positions;

/// <summary>Decides what a replica must still apply before its copied rows show only whole transactions (rule 23).</summary>
internal static class CopyRemainders
{
    /// <summary>An interrupted copy may have stored part of a Raft commit that the source of the next copy does not have yet.</summary>
    public static CopyRest? OnCopyStart(ReplicationPositions positions, NodeName self)
    {
        if (positions.Copy is not { } interrupted || interrupted.SourceIncarnation == Incarnations.OfOriginal) return positions.Rest;

        // After a repair, a source can have rows of old commits that no vector will ever reach.
        var partial = positions.Seen
            .Where(seen => AgreedOrigin.Is(seen.Key) && seen.Value > AgreedOrigin.LatestIn(positions.Through))
            .Where(seen => interrupted.Vector.ContainsKey(seen.Key) || seen.Value > interrupted.StartPosition)
            .ToImmutableDictionary();
        if (partial.IsEmpty || AgreedOrigin.LatestIn(partial) <= AgreedOrigin.LatestIn(positions.Rest?.Vector ?? [])) return positions.Rest;

        var head = Math.Max(interrupted.StartPosition, AgreedOrigin.LatestIn(partial));
        return Including(new CopyRest(interrupted.Source, head, partial), Unreached(positions.Rest, positions, self));
    }

    /// <summary>What the receiver of a copy must apply. A source that is itself in a copy may have sent Raft commits beyond its vector.</summary>
    public static ImmutableDictionary<NodeName, double> OfSource(ReplicationPositions positions, NodeName self)
    {
        var awaited = (OnCopyStart(positions, self)?.Vector ?? [])
            .Where(origin => AgreedOrigin.Is(origin.Key) && origin.Value > AgreedOrigin.LatestIn(positions.Through));
        return positions.Through.SetItems(awaited);
    }

    /// <param name="positions">With the vector of the copy that has ended.</param>
    /// <param name="reported">What the source had when it sent the last row.</param>
    public static CopyRest? OnCopyEnd(ReplicationPositions positions, NodeName self, CopyCursor copy, CopyRest? reported)
    {
        // A repaired source without a vector has applied no transaction during the copy, and its idle stream may never report a position.
        var isIdleAfterRepair = copy.SourceLacks == MissingCause.Repair && reported is { Vector.IsEmpty: true } && positions.Cursors.IsEmpty;
        var (source, latest) = (copy.Source, isIdleAfterRepair ? null : Unreached(reported, positions, self));
        if (Unreached(positions.Rest, positions, self) is not { } earlier) return latest;

        // An edge streams no Raft commits, so catching up with it does not bring those of the earlier copy.
        var streamed = positions.FilterOfEdge(source) is null ? latest?.Vector : null;
        var promised = Math.Max(AgreedOrigin.LatestIn(positions.Through), AgreedOrigin.LatestIn(streamed ?? []));
        if (AgreedOrigin.LatestIn(earlier.Vector) > promised) return Including(earlier, latest);

        // A copy from another source need not have brought what the earlier copy still lacks.
        return latest ?? (earlier.Source == source ? null : earlier);
    }

    /// <summary>Whether copied rows belong to a Raft commit that the source had, and that this replica has not applied.</summary>
    public static bool AwaitsRaft(ReplicationPositions positions, CopyRest rest) =>
        AgreedOrigin.LatestIn(positions.Through) < Math.Min(AgreedOrigin.LatestIn(positions.Seen), AgreedOrigin.LatestIn(rest.Vector));

    /// <summary>A source whose log is empty leaves nothing to wait for.</summary>
    private static CopyRest? Unreached(CopyRest? rest, ReplicationPositions positions, NodeName self) =>
        rest is null or { Head: 0, Vector.IsEmpty: true } || rest.IsReachedBy(positions.Through, self) ? null : rest;

    private static CopyRest Including(CopyRest rest, CopyRest? other)
    {
        var higher = (other?.Vector ?? []).Where(origin => origin.Value > rest.Vector.GetValueOrDefault(origin.Key));
        return rest with { Vector = rest.Vector.SetItems(higher) };
    }
}
