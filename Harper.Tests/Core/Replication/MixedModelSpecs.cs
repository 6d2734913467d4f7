using Harper.Core.Sessions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>Proves rules 13 to 15, 18, 22 and 33 beside scripted originals, on the real engine and the real state machines. What fails is a seed.</summary>
public sealed class MixedModelSpecs
{
    private static readonly PeerKind[][] Mixes = [[PeerKind.Original4], [PeerKind.Original5], [PeerKind.Original4, PeerKind.Original5]];

    [Fact]
    public void Nodes_of_all_kinds_should_hold_what_was_written_after_cuts_restarts_and_relays() => Check(
        copies: false, wrong => wrong is { Member.Kind: PeerKind.Original4, Key: >= MixedHistory.FirstShared },
        Branch.RelayedBy4, Branch.RelayedBy5, Branch.RelayedByOurs, Branch.RelayedToOriginal, Branch.ExcludedByEdit, Branch.V5Redialled, Branch.EarlyV5,
        Branch.TimeOfV5, Branch.Disbelieved, Branch.Settled, Branch.Evicted);

    [Fact]
    public void Copies_between_nodes_of_all_kinds_should_lose_no_put_and_no_delete() => Check(
        copies: true, wrong => wrong.Key >= MixedHistory.FirstOwned,
        Branch.CopyFromOurs, Branch.CopyFrom4, Branch.CopyFrom5, Branch.CopyTo4, Branch.CopyTo5, Branch.UnaskedCopyFrom5, Branch.Round, Branch.V5Waits, Branch.Reread);

    private static void Check(bool copies, Predicate<WrongRow> isLimit, params Branch[] branches)
    {
        var reached = new HashSet<Branch>();
        foreach (var seed in Enumerable.Range(0, LongRun.Scale(30, 3000)))
        {
            var history = new MixedHistory(seed, copies, Mixes[seed % Mixes.Length]);
            history.Run();
            var wrong = history.World.Writes.Wrong().FindAll(row => !isLimit(row));
            if (wrong.Count > 0 || !history.World.Sessions.TrueForAll(session => session.IsIdle)) Assert.Fail($"seed {seed}: {string.Join('\n', wrong)}\n{history.World}");
            reached.UnionWith(history.World.Reached.Keys);
        }

        Assert.Empty(branches.Except(reached));
    }
}
