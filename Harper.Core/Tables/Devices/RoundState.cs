using Harper.Core.Identity;
using Harper.Core.Positions;

namespace Harper.Core.Devices;

/// <summary>
/// How far a round of a device has come (ADR 37). Only the holder of one turn writes the next state, so of two states of a round one always follows from the
/// other.
/// </summary>
/// <param name="Tag">Tells two rounds of one number apart, as when a device's store was copied.</param>
/// <param name="Turn">How often the round was passed on.</param>
/// <param name="Holder">The only node that may end the round or pass it on: see <see cref="HolderOf"/>.</param>
internal sealed record RoundState(long Round, string Tag, int Turn, string Holder)
{
    /// <summary>How many of its writes the round has committed; null: it has not ended.</summary>
    public int? Taken { get; init; }

    /// <summary>The version of the holder's transaction that has ended the round.</summary>
    public double Version { get; init; }

    /// <summary>A database that was opened again, made anew or set back may have forgotten its rounds, so it is another holder.</summary>
    /// <param name="start">Differs each time the database is opened.</param>
    public static string HolderOf(NodeName node, ReplicationPositions positions, string start) =>
        $"{start}-{positions.Incarnation:N}{(positions.SetBackAt is { } head ? $"-{BitConverter.DoubleToInt64Bits(head):x}" : "")}/{node}";

    public NodeName Node() => new(Holder[(Holder.IndexOf('/', StringComparison.Ordinal) + 1)..]);

    public bool IsOf(RoundState other) => Round == other.Round && Tag == other.Tag;

    public RoundState PassedTo(string heir) => this with { Turn = Turn + 1, Holder = heir };

    /// <summary>The later of two states. Another round of this number counts as later, so that its rival never runs.</summary>
    public RoundState Or(RoundState other) =>
        other.Round > Round || (other.Round == Round && (other.Tag != Tag || (other.Turn, other.Taken ?? -1).CompareTo((Turn, Taken ?? -1)) > 0))
            ? other : this;
}
