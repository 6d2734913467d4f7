using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Residency;

namespace Harper.Core.Rest;

/// <summary>
/// What an <see cref="EventId"/> says about its reader beside the changes that it has seen. The marks travel as origins that no node can be named after, so
/// that nodes of earlier versions take such an id.
/// </summary>
/// <param name="Log">Names the log that the reader followed; never 0.</param>
/// <param name="Position">The reader has seen nothing that this log holds after the position.</param>
/// <param name="Unlogged">The last change of the table that this log does not show, and that the reader knows.</param>
/// <param name="Due">When the first of the reader's records expires; 0: none does.</param>
/// <param name="Digest">See <see cref="HeldRecords.Digest"/>.</param>
/// <param name="Basis">A hash of all else that shapes the reader's records, such as its rights.</param>
internal sealed record EventMarks(double Log, double Position, double Unlogged, double Due, double Digest, double Basis)
{
    private static readonly NodeName[] Names = [new("~l"), new("~p"), new("~u"), new("~d"), new("~h"), new("~b")];

    /// <summary>As much of a hash as a mark holds.</summary>
    public static double Of(ulong hash) => hash >> 12;

    public static double LogOf(ReplicationPositions positions) => Of(StableHash.Of(positions.Incarnation.ToByteArray())) + 1;

    /// <summary>Takes the marks out of the origins of an id; null: it has none.</summary>
    public static EventMarks? TakeFrom(ImmutableDictionary<NodeName, double>.Builder origins)
    {
        var values = Array.ConvertAll(Names, name => origins.GetValueOrDefault(name));
        origins.RemoveRange(Names);
        return values[0] == 0 ? null : new EventMarks(values[0], values[1], values[2], values[3], values[4], values[5]);
    }

    public IEnumerable<(NodeName Name, double Value)> AsOrigins() => Names.Zip([Log, Position, Unlogged, Due, Digest, Basis]).Where(mark => mark.Second != 0);
}
