using System.Threading.Channels;
using Harper.Actors.Consensus;
using Xunit;

namespace Harper.Tests.Core.Consensus;

/// <summary>A voter that stops leaves no request in doubt.</summary>
public sealed class FarewellSpecs
{
    [Fact]
    public async Task A_request_should_be_answered_or_known_to_have_changed_nothing()
    {
        var (sent, arrived, answers) = (Line(), Line(), Line());
        var decision = new TaskCompletionSource();
        var began = new TaskCompletionSource();
        var answering = new AnsweringLine(new SimulatedVoters.Socket(arrived, answers), (_, _, _) =>
        {
            began.TrySetResult();
            return decision.Task;
        });
        _ = answering.ServeAsync();
        var calling = new VoterLine(new SimulatedVoters.Socket(answers, sent));
        var running = CallAsync(VoterCall.Ask);
        await PassAsync();
        await began.Task;
        var onItsWay = CallAsync(VoterCall.Relay);

        var leaving = answering.TakeLeaveAsync();
        Assert.False(leaving.IsCompleted);
        decision.SetResult();

        await running;
        Assert.False((await Assert.ThrowsAsync<VoterLinkException>(() => onItsWay)).MayHaveArrived);
        Assert.False((await Assert.ThrowsAsync<VoterLinkException>(() => CallAsync(VoterCall.Ask))).MayHaveArrived);
        var vote = CallAsync(VoterCall.Vote);
        await PassAsync();
        await PassAsync();
        await vote;

        static Channel<ReadOnlyMemory<byte>> Line() => Channel.CreateUnbounded<ReadOnlyMemory<byte>>();

        Task CallAsync(VoterCall call) => calling.CallAsync(call, 0, to => to, TimeSpan.FromSeconds(30), default);

        async Task PassAsync() => await arrived.Writer.WriteAsync(await sent.Reader.ReadAsync());
    }
}
