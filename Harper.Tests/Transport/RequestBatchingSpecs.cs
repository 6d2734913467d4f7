using System.IO.Pipelines;
using Harper.Actors.Consensus;
using Harper.Actors.Transport;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Transport;

/// <summary>The lock requests and commits of concurrent sessions share their writes to the leader's socket.</summary>
public sealed class RequestBatchingSpecs
{
    [Fact]
    public async Task Requests_that_arrive_during_a_write_should_go_out_in_the_next_one()
    {
        const int Requests = 50;
        var cancellation = TestContext.Current.CancellationToken;

        // Each write waits until it has been read, so one read is one write. An accepted socket adds no pings.
        var sent = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1, useSynchronizationContext: false));
        var stream = new PipePairStream(new Pipe().Reader, sent.Writer);
        await using var socket = WebSocketPeerSocket.Over(stream, dialled: false, "to the leader", new PeerSocketSettings());
        socket.Identified();
        var line = new VoterLine(socket);

        List<Task> calls = [AskAsync()];
        var first = await sent.Reader.ReadAsync(cancellation);
        var requestBytes = first.Buffer.Length;
        for (var i = 0; i < Requests; i++) calls.Add(AskAsync());
        sent.Reader.AdvanceTo(first.Buffer.End);

        var second = await sent.Reader.ReadAsync(cancellation);
        Assert.Equal(Requests * requestBytes, second.Buffer.Length);
        sent.Reader.AdvanceTo(second.Buffer.End);
        line.Cut("the spec has ended");
        await Assert.ThrowsAsync<VoterLinkException>(() => Task.WhenAll(calls));

        Task AskAsync() => line.CallAsync(VoterCall.Ask, 0, to => to, Timeout.InfiniteTimeSpan, cancellation);
    }
}
