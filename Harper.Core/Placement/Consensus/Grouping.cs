using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>What a node does about its group.</summary>
internal abstract record GroupStep
{
    public sealed record Stay : GroupStep;

    public sealed record Wait(string Reason) : GroupStep;

    public sealed record Found : GroupStep;

    public sealed record Join(Group Group) : GroupStep;

    /// <param name="OnlyIfLight">The log must be kept if it has become firm meanwhile.</param>
    public sealed record Leave(string Reason, bool OnlyIfLight) : GroupStep;

    public sealed record Split(ImmutableArray<NodeName> Others) : GroupStep;
}

/// <summary>
/// Decides to which group a node belongs. A group is founded only by the first of the members by name, and only when every member has just said that it has
/// no log and knows no further node. So no two are founded in one cluster, wherever it is cut. Two that meet later both stop deciding.
/// </summary>
internal static class Grouping
{
    /// <summary>More than a lost majority can have added to the log that is left.</summary>
    private const long IndexesOfTheLost = 1_000_000_000;

    private const int ReplacedKept = 64;

    public static GroupStep Decide(NodeName self, Standing own, IReadOnlyList<Fellow> fellows)
    {
        var seats = fellows.Where(fellow => fellow.Heard?.Seat is { Weight: > LogWeight.Empty })
            .Select(fellow => (fellow.Name, Seat: fellow.Heard!.Seat!)).ToList();
        var standing = seats.Where(each => !seats.Any(other => other.Seat.Group.Replaces.Contains(each.Seat.Group.Id))).ToList();
        if (own.Seat is not { } seat)
        {
            if (standing.Count > 0) return new GroupStep.Join(standing.MaxBy(each => Rank(each.Seat)).Seat.Group);
            if (!own.Wants && !fellows.Any(fellow => fellow.Heard is { Wants: true })) return new GroupStep.Wait("nobody has asked for it");
            if (WhyNotAll(own, fellows) is { } missing) return new GroupStep.Wait($"the first decision needs every member, and {missing}");
            var first = fellows.Select(fellow => fellow.Name).Append(self).Min();
            return first == self ? new GroupStep.Found() : new GroupStep.Wait($"{first} has not founded the group yet");
        }

        if (fellows.FirstOrDefault(fellow => fellow.Heard?.SetBackRun == seat.Run) is { } witness)
            return new GroupStep.Leave($"{witness.Name} knows that its log had entries that it lacks now", OnlyIfLight: false);
        if (seats.Find(each => each.Seat.Group.Replaces.Contains(seat.Group.Id)) is { Seat: not null } successor)
            return new GroupStep.Leave($"{successor.Name} belongs to a group that was founded in its place", OnlyIfLight: false);
        if (seat.Weight == LogWeight.Empty && seats.Count == 0 && WhyNotAll(own, fellows) is null)
            return new GroupStep.Leave("no member has a log", OnlyIfLight: true);
        var foreign = standing.Where(each => each.Seat.Group.Id != seat.Group.Id && !seat.Group.Replaces.Contains(each.Seat.Group.Id)).ToList();
        if (seat.Weight != LogWeight.Firm && foreign.Find(each => Rank(each.Seat).CompareTo(Rank(seat)) > 0) is { Seat: not null } heavier)
            return new GroupStep.Leave($"it has decided nothing, and {heavier.Name} has another group", OnlyIfLight: true);
        var firm = foreign.Where(each => each.Seat.Weight == LogWeight.Firm).Select(each => each.Name).ToImmutableArray();
        return firm.IsEmpty ? new GroupStep.Stay() : new GroupStep.Split(firm);
    }

    /// <summary>Why an operator may not found a new group on this node; null: nothing is in the way.</summary>
    public static string? WhyNoReset(Standing own, IReadOnlyList<Fellow> fellows)
    {
        if (WhyNotAll(own, fellows) is { } missing) return $"{missing}. Bring it back, or remove it with remove_node if it is lost for good";
        var mine = own.Seat is { Weight: > LogWeight.Empty } seat ? seat : null;
        var best = fellows.Where(fellow => fellow.Heard!.Seat is { Weight: > LogWeight.Empty } theirs && (mine is null || theirs.Group.Id == mine.Group.Id))
            .MaxBy(fellow => (fellow.Heard!.Seat!.LastTerm, fellow.Heard.Seat.Last));
        return best?.Heard!.Seat is { } longest && (mine is null || (longest.LastTerm, longest.Last).CompareTo((mine.LastTerm, mine.Last)) > 0)
            ? $"{best.Name} knows of decisions that this node lacks. Send reset_consensus to that node"
            : null;
    }

    /// <summary>The group that takes the place of all that these nodes belong to.</summary>
    public static Group Successor(Guid id, IReadOnlyList<Seat> seats) =>
        new(id, [.. seats.Select(seat => seat.Group.Id).Concat(seats.SelectMany(seat => seat.Group.Replaces)).Distinct().Take(ReplacedKept)]);

    /// <summary>
    /// The index at which a new log begins. Indexes are fencing numbers, so it lies above those of earlier groups. For groups of which nothing is left, only
    /// the time can see to that.
    /// </summary>
    public static long FirstIndex(double nowMs, IReadOnlyList<Seat> seats) =>
        seats.Select(seat => seat.Last + IndexesOfTheLost).Append(Math.Max(1, (long)nowMs * 1000)).Max();

    private static string? WhyNotAll(Standing own, IReadOnlyList<Fellow> fellows)
    {
        foreach (var (name, heard, trouble) in fellows)
        {
            if (trouble is not null || heard is null) return $"{name} does not answer ({trouble})";
            if (heard.Unsettled) return $"{name} is still opening its log";
            if (heard.Members.Except(own.Members).ToList() is [var stranger, ..]) return $"{name} knows of {stranger}, which this node does not";
        }

        return null;
    }

    private static (LogWeight, Guid) Rank(Seat seat) => (seat.Weight, seat.Group.Id);
}
