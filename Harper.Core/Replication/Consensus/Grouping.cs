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
/// Decides to which group a node belongs. A new group neither decides nor grows until a majority of the members has a log of it. That log is a promise on
/// the disk, which a node keeps while the group may count on it. So no two groups decide in one cluster, wherever it is cut (ADR 22).
/// </summary>
internal static class Grouping
{
    /// <summary>More than a lost majority can have added to the log that is left.</summary>
    private const long IndexesOfTheLost = 1_000_000_000;

    private const int ReplacedKept = 64;

    /// <param name="hasWaited">Members that do not answer have had their time.</param>
    public static GroupStep Decide(NodeName self, Standing own, IReadOnlyList<Fellow> fellows, bool hasWaited = true)
    {
        var (isOuter, electors) = (own.Reach is { IsOuter: true }, fellows.Where(fellow => !fellow.IsOuter).ToList());
        var seats = fellows.Where(fellow => fellow.Heard?.Seat?.Weight > (fellow.IsOuter ? LogWeight.Unused : LogWeight.Empty))
            .Where(fellow => !IsSideline(self, own, fellow))
            .Select(fellow => (fellow.Name, Seat: fellow.Heard!.Seat!)).ToList();
        var standing = seats.Where(each => !seats.Any(other => other.Seat.Group.Replaces.Contains(each.Seat.Group.Id))).ToList();
        if (own.Seat is not { } seat)
        {
            if (isOuter) return new GroupStep.Wait("this node does not vote");
            if (standing.Count > 0) return new GroupStep.Join(standing.MaxBy(each => Rank(each.Seat)).Seat.Group);
            if (!own.Wants && !fellows.Any(fellow => fellow.Heard is { Wants: true })) return new GroupStep.Wait("nobody has asked for it");
            if (WhyNoFounding(own, fellows, hasWaited) is { } obstacle) return new GroupStep.Wait(obstacle);
            var first = electors.Where(fellow => fellow.Says is { Reach: not { CannotFound: true } }).Select(fellow => fellow.Name).Append(self).Min();
            return first == self ? new GroupStep.Found() : new GroupStep.Wait($"{first} has not founded the group yet");
        }

        if (fellows.FirstOrDefault(fellow => fellow.Heard?.SetBackRun == seat.Run) is { } witness)
            return new GroupStep.Leave($"{witness.Name} knows that its log had entries that it lacks now", OnlyIfLight: false);
        if (seats.Find(each => each.Seat.Group.Replaces.Contains(seat.Group.Id)) is { Seat: not null } successor)
            return new GroupStep.Leave($"{successor.Name} belongs to a group that was founded in its place", OnlyIfLight: false);
        if (seat.Weight == LogWeight.Unused && isOuter) return new GroupStep.Leave("it has decided nothing, and is an edge", OnlyIfLight: true);
        if (seat.Weight == LogWeight.Empty && seats.TrueForAll(each => each.Seat.Group.Id != seat.Group.Id)
            && WhyNotAll(own, electors, mustKnow: false) is null)
            return new GroupStep.Leave("no member has a log of its group", OnlyIfLight: true);
        var foreign = standing.Where(each => each.Seat.Group.Id != seat.Group.Id && !seat.Group.Replaces.Contains(each.Seat.Group.Id)).ToList();
        if (seat.Weight != LogWeight.Firm && foreign.Find(each => GivesWay(seat, each.Seat)) is { Seat: not null } heavier)
            return new GroupStep.Leave($"it has decided nothing, and {heavier.Name} has another group", OnlyIfLight: true);
        var firm = foreign.Where(each => each.Seat.Weight == LogWeight.Firm).Select(each => each.Name).ToImmutableArray();
        if (!firm.IsEmpty) return new GroupStep.Split(firm);

        // A node with a new folder may have founded its group alone, before it joined.
        if (seat.Weight == LogWeight.Unused && electors.Find(fellow => fellow is { IsUnmet: false, Heard: null }) is { } unheard
            && electors.Select(fellow => fellow.Heard).Append(own).Any(said => said?.Reach is { MayKnowGroup: true }))
            return new GroupStep.Wait($"{unheard.Name} may have a group already, and does not answer ({unheard.Trouble}). Start it, or remove it");
        return seat.Weight == LogWeight.Unused && WhyNoQuorum(electors, fellow => fellow.Heard?.Seat?.Group.Id == seat.Group.Id) is { } few
            ? new GroupStep.Wait(few) : new GroupStep.Stay();
    }

    /// <summary>Why this node, which has no log, must not found a group; null: it may, unless another comes before it by name.</summary>
    public static string? WhyNoFounding(Standing own, IReadOnlyList<Fellow> fellows, bool hasWaited)
    {
        var electors = fellows.Where(fellow => !fellow.IsOuter).ToList();
        var said = electors.Select(fellow => fellow.Heard).Append(own).OfType<Standing>().ToList();
        var doubt = said.Exists(each => each.Reach is null) ? "a member is of an older version"
            : said.Exists(each => each.Reach!.MayKnowGroup) || electors.Exists(fellow => fellow.IsUnmet) || !hasWaited
            ? "a member may have a group already" : null;
        if (doubt is not null && WhyNotAll(own, electors) is { } missing) return $"{doubt}, so the first decision needs every member, and {missing}";
        return WhyNoQuorum(electors, fellow => fellow.Says is { Seat: null })
            ?? WhyNotAll(own, electors.Where(fellow => fellow.Says is not null));
    }

    /// <summary>Why an operator may not found a new group on this node; null: nothing is in the way.</summary>
    public static string? WhyNoReset(Standing own, IReadOnlyList<Fellow> fellows)
    {
        if (WhyNotAll(own, fellows.Where(fellow => !fellow.IsOuter)) is { } missing)
            return $"{missing}. Bring it back, or remove it with remove_node if it is lost for good";
        var mine = own.Seat is { Weight: > LogWeight.Empty } seat ? seat : null;
        var best = fellows.Where(fellow => fellow.Says?.Seat is { Weight: > LogWeight.Empty } theirs && (mine is null || theirs.Group.Id == mine.Group.Id))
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

    /// <summary>An attached node that brings a smaller group of its own stands still alone.</summary>
    private static bool IsSideline(NodeName self, Standing own, Fellow fellow) =>
        own is { Seat: { Weight: LogWeight.Firm, Group.Id: var id }, Reach: { IsOuter: false } mine }
        && fellow.Heard is { Seat.Group: var group, Reach: { } theirs } && group.Id != id && !group.Replaces.Contains(id)
        && (fellow.IsOuter || ((mine.Apart.Contains(fellow.Name) || theirs.Apart.Contains(self)) && theirs.Voters.Count < mine.Voters.Count));

    /// <summary>The founder may have counted an empty log already, so that gives way only to a group that has had its majority.</summary>
    private static bool GivesWay(Seat own, Seat other) => own.Weight == LogWeight.Empty ? other.Weight == LogWeight.Firm : Rank(other).CompareTo(Rank(own)) > 0;

    private static string? WhyNoQuorum(List<Fellow> electors, Func<Fellow, bool> counts)
    {
        var met = electors.FindAll(fellow => !fellow.IsUnmet);
        var missing = met.Where(fellow => !counts(fellow))
            .Select(fellow => $"{fellow.Name} ({fellow.Trouble ?? "it is still becoming a voter, so try again"})").ToList();
        return 2 * missing.Count < met.Count + 1 ? null
            : $"the first decision needs a majority of {met.Count + 1} members, and lacks {string.Join(", ", missing)}";
    }

    private static string? WhyNotAll(Standing own, IEnumerable<Fellow> fellows, bool mustKnow = true)
    {
        foreach (var (name, heard, trouble) in fellows)
        {
            if (trouble is not null || heard is null) return $"{name} does not answer ({trouble})";
            if (heard.Unsettled) return $"{name} is still opening its log";
            if (mustKnow && heard.Members.Except(own.Members).ToList() is [var stranger, ..])
                return $"{name} knows of {stranger}, which this node does not";
        }

        return null;
    }

    private static (LogWeight, Guid) Rank(Seat seat) => (seat.Weight, seat.Group.Id);
}
