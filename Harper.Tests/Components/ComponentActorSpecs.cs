using Akka.Actor;
using Harper.Actors.Components;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>The turns of changes, the offers to peers, and the lead of a rolling restart.</summary>
public sealed class ComponentActorSpecs : HarperTestKit
{
    private static readonly NodeName Old = new("old"), Young = new("young");

    [Fact]
    public async Task Changes_should_run_one_at_a_time_in_order_with_a_bound_on_those_that_wait()
    {
        var components = Sys.ActorOf(ComponentsActor.Props(() => [], Props.Empty));
        var (first, ran) = (new TaskCompletionSource(), new List<int>());
        using var impatience = new CancellationTokenSource();
        Task TurnAsync(int number, CancellationToken cancellation = default) => new ComponentTurn("deploying", "shop", async () =>
        {
            ran.Add(number);
            if (number == 0) await first.Task;
        }).RunAsync(components, cancellation);

        var turns = Enumerable.Range(0, 33).Select(number => TurnAsync(number, number < 2 ? impatience.Token : default)).ToList();
        Assert.Contains("32 changes", (await Assert.ThrowsAsync<OperationError>(() => TurnAsync(33))).Message);
        await impatience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => turns[1]);
        Assert.False(turns[0].IsCompleted);
        first.SetException(new IOException("no room"));

        await Assert.ThrowsAsync<IOException>(() => turns[0]);
        await Task.WhenAll(turns[2..]).WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
        Assert.Equal([0, .. Enumerable.Range(2, 31)], ran);
    }

    [Fact]
    public async Task A_stop_should_wait_for_the_change_under_way_and_refuse_all_others()
    {
        var components = Sys.ActorOf(ComponentsActor.Props(() => [], Props.Empty));
        var (work, closed) = (new TaskCompletionSource(), new TaskCompletionSource());
        Task TurnAsync() => new ComponentTurn("deploying", "shop", () => work.Task).RunAsync(components, CancellationToken.None);
        var (running, waiting) = (TurnAsync(), TurnAsync());

        components.Tell(new ComponentsActor.Close(closed));
        foreach (var refused in (Task[])[waiting, TurnAsync()]) Assert.Equal(503, (await Assert.ThrowsAsync<OperationError>(() => refused)).Status);
        Assert.False(closed.Task.IsCompleted);
        work.SetResult();
        await Task.WhenAll(running, closed.Task).WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
    }

    [Fact]
    public void An_offer_should_be_repeated_at_growing_intervals_until_it_is_taken_and_again_for_a_new_occasion()
    {
        var (offer, made) = ((Offer?)null, new List<int>());
        for (var second = 0; second < 2000; second++)
        {
            offer = CatchUp.Look(offer, second < 1900 ? "one" : "two", second * 1000);
            if (offer.Phase != OfferPhase.UnderWay) continue;
            Assert.Same(offer, CatchUp.Look(offer, "meanwhile", second * 1000));
            made.Add(second);
            offer = offer with { Phase = second < 1900 ? OfferPhase.Open : OfferPhase.Taken };
        }
        Assert.Equal([1, 5, 21, 85, 341, 941, 1541, 1901], made);
    }

    [Fact]
    public void An_offer_that_waits_for_a_disk_should_be_repeated_without_backoff()
    {
        var (offer, made) = ((Offer?)null, 0);
        for (var second = 0; second < 1000; second++)
        {
            offer = CatchUp.Look(offer, "one", second * 1000);
            if (offer.Phase != OfferPhase.UnderWay) continue;
            offer = CatchUp.After(offer, made == 0 ? OfferResult.Failed : second < 400 ? OfferResult.Deferred : OfferResult.Taken, second * 1000);
            made = second;
        }
        Assert.Equal(401, made);
    }

    [Theory]
    [InlineData("old young", "Idle", "Leading")]
    [InlineData("old young", "Claiming", "Claiming")]
    [InlineData("old young", "Leading", "Idle")]
    [InlineData("young old", "Claiming", "Idle")]
    [InlineData("old", "Claiming", "Idle")]
    [InlineData("young", "Claiming", "Idle")]
    public void A_claim_should_outlast_only_the_claim_of_a_younger_member(string members, string peer, string next)
    {
        NodeName[] oldestFirst = [.. members.Split(' ').Select(name => new NodeName(name))];
        Assert.Equal(next, RollLeadership.Decide(Old, [new RollStance(Young, Enum.Parse<RollRole>(peer))], oldestFirst).Next.ToString());
        Assert.Equal(RollRole.Idle, RollLeadership.Decide(Old, [new RollStance(Young, RollRole.Idle, "no answer")], oldestFirst).Next);
    }

    [Fact]
    public async Task Of_two_nodes_that_claim_at_once_the_older_member_should_lead_until_it_releases()
    {
        var nodes = new Dictionary<NodeName, IActorRef>();
        var (bothClaim, bothHaveHeard, heard) = (new TaskCompletionSource(), new TaskCompletionSource(), 0);
        foreach (var (self, peer) in ((NodeName, NodeName)[])[(Old, Young), (Young, Old)])
        {
            nodes[self] = Sys.ActorOf(RestartsActor.Props(new RollParts(self, async cancellation =>
            {
                await bothClaim.Task;
                var role = await nodes[peer].Ask<RollRole>(new RestartsActor.ShowRole(), cancellation);
                if (Interlocked.Increment(ref heard) == 2) bothHaveHeard.SetResult();
                await bothHaveHeard.Task;
                return [new RollStance(peer, role)];
            }, () => [Old, Young])));
        }
        Task<RollVerdict> ClaimAsync(NodeName node) => nodes[node].Ask<RollVerdict>(new RestartsActor.Claim(CancellationToken.None), Wait.Deadline);

        var claims = Task.WhenAll(ClaimAsync(Young), ClaimAsync(Old));
        bothClaim.SetResult();
        Assert.Equal(["old leads a rolling restart already", null], (await claims).Select(verdict => verdict.Objection));
        Assert.All(await Task.WhenAll(ClaimAsync(Young), ClaimAsync(Old)), verdict => Assert.Equal(RollRole.Idle, verdict.Next));
        nodes[Old].Tell(new RestartsActor.Release());
        Assert.Equal(RollRole.Leading, (await ClaimAsync(Young)).Next);
    }
}
