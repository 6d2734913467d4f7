using Harper.Core.Sessions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Proves rules 13 to 15, 18, 22, 26 and 33 beside scripted originals, on the real engine and the real state machines. What fails is a seed.</summary>
[Slow]
public sealed class MixedModelSpecs
{
    private static readonly PeerKind[][] Mixes = [[PeerKind.Original4], [PeerKind.Original5], [PeerKind.Original4, PeerKind.Original5]];

    [Fact]
    public void Nodes_of_all_kinds_should_hold_what_was_written_after_cuts_restarts_and_relays() => Check(
        Copies.First, Branch.RelayedBy4, Branch.RelayedBy5, Branch.RelayedByOurs, Branch.RelayedToOriginal, Branch.V5Redialled,
        Branch.EarlyV5, Branch.TimeOfV5, Branch.Disbelieved, Branch.Settled, Branch.Evicted);

    [Fact]
    public void Copies_between_nodes_at_rest_should_change_nothing_wherever_they_are_cut() => Check(
        Copies.AtRest, Branch.CopyFromOurs, Branch.CopyFrom4, Branch.CopyFrom5, Branch.CopyTo4, Branch.CopyTo5, Branch.Reread);

    [Fact]
    public void Copies_at_any_time_should_lose_no_put_and_no_delete_and_raise_an_alarm_where_nodes_differ() => Check(
        Copies.AnyTime, Branch.UnaskedCopyFrom5, Branch.ResumedCopyTo5, Branch.OwedCopy, Branch.Round, Branch.V5Waits, Branch.ExcludedByEdit);

    /// <summary>The limits of docs/reference/originals.md: a copy that crosses a patch, and 4.7 with the patches of several nodes.</summary>
    private static bool IsLimit(WrongRow row, Copies copies, PeerKind[] kinds) => copies == Copies.AnyTime ? row.Key >= MixedHistory.FirstOwned
        : row.Key >= MixedHistory.FirstShared && kinds.Contains(PeerKind.Original4) && (copies == Copies.AtRest || row.Member.Kind == PeerKind.Original4);

    private static void Check(Copies copies, params Branch[] branches)
    {
        var isOne = int.TryParse(Environment.GetEnvironmentVariable("HARPER_SEED"), out var only);
        var (seeds, writes, differing, alike) = (isOne ? [only] : Enumerable.Range(0, LongRun.Scale(21, 600)).ToList(), 0, 0, 0);

        // In this history a relay repeats additions that a copy has brought added up.
        if (copies == Copies.AtRest && !isOne) seeds = [.. seeds.Union([322])];
        var reached = new SortedDictionary<Branch, int>();
        foreach (var seed in seeds)
        {
            var history = new MixedHistory(seed, copies, Mixes[seed % Mixes.Length]);
            history.Run();
            var (world, wrong) = (history.World, history.World.Writes.Wrong());
            Require(world.Sessions.TrueForAll(session => session.IsIdle), "the sessions do not come to rest");
            Require(wrong.TrueForAll(row => IsLimit(row, copies, Mixes[seed % Mixes.Length])), "rows are wrong");

            // Rows that are wrong in the same way on every node differ nowhere.
            var differs = wrong.GroupBy(row => row.Key).Where(key => key.Count() < world.All.Count || key.DistinctBy(row => row.Found).Count() > 1).ToList();
            Require(world.Writes.Alarms().Select(alarm => alarm.Key).ToHashSet().SetEquals(differs.Select(key => key.Key)), "alarms are false or missing");
            (writes, differing, alike) =
                (writes + world.Writes.Count, differing + differs.Count, alike + wrong.DistinctBy(row => row.Key).Count() - differs.Count);
            foreach (var (branch, count) in world.Reached) reached[branch] = reached.GetValueOrDefault(branch) + count;

            void Require(bool condition, string otherwise)
            {
                if (!condition) Assert.Fail($"seed {seed}: {otherwise}\n{string.Join('\n', wrong)}\n{world}");
            }
        }

        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{seeds.Count} histories, {writes} writes, {differing} wrong rows with an alarm, {alike} wrong alike on all nodes; {string.Join(' ', reached)}");
        if (LongRun.IsOn && copies == Copies.AnyTime) branches = [.. branches, Branch.CutRound, Branch.GapInLog, Branch.PassedTurn];
        if (!isOne) Assert.Empty(branches.Except(reached.Keys));
    }
}
