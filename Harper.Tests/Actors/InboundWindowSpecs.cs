using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Harper.Actors.Apply;
using Harper.Actors.Peers;
using Harper.Core.Sessions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Actors;

/// <summary>
/// Proves invariant 6 on the receiving side: the stream reads no more than the writer has room for. The peer here always has another message.
/// </summary>
public sealed class InboundWindowSpecs : IAsyncDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("window", "akka.loglevel = OFF");
    private readonly InboundBudget _budget = new(1000);
    private readonly ConcurrentQueue<object> _passed = new();
    private ISourceQueueWithComplete<AppliedBatch> _applied = null!;
    private int _answers;

    private int Read => _passed.Count(message => message is not ApplyProtocol.Applied);

    public async ValueTask DisposeAsync() => await _system.Terminate();

    [Fact]
    public async Task A_connection_should_read_one_message_beyond_its_limit_and_go_on_as_bytes_become_durable()
    {
        Run(new Inbound("data", 40));
        Assert.Equal(3, await ReadAfterAsync(durable: 0, atLeast: 3));
        Assert.Equal(3, await ReadAfterAsync(durable: 20, atLeast: 3));
        Assert.Equal(5, await ReadAfterAsync(durable: 60, atLeast: 5));
        Assert.Equal(120, _budget.Used);

        await _system.Terminate();
        Assert.Equal(0, _budget.Used);
    }

    [Fact]
    public async Task A_connection_should_read_one_message_at_a_time_while_others_hold_the_budget_of_the_process()
    {
        _budget.Take(1000);
        Run(new Inbound("data", 40));
        Assert.Equal(1, await ReadAfterAsync(durable: 0, atLeast: 1));
        Assert.Equal(2, await ReadAfterAsync(durable: 40, atLeast: 2));

        _budget.Return(1000);
        await Wait.UntilAsync(() => Read == 4, "the connection notices the room by itself");
    }

    [Fact]
    public async Task The_next_piece_of_a_long_transaction_should_wait_until_all_before_it_is_durable()
    {
        Run(new Inbound("piece", 2, HasRest: true));
        Assert.Equal(1, await ReadAfterAsync(durable: 0, atLeast: 1));
        Assert.Equal(1, await ReadAfterAsync(durable: 1, atLeast: 1));
        Assert.Equal(2, await ReadAfterAsync(durable: 1, atLeast: 2));
    }

    private void Run(Inbound each) => _applied = RunnableGraph.FromGraph(
        GraphDsl.Create(Source.Queue<AppliedBatch>(4, OverflowStrategy.Fail), (builder, applied) =>
        {
            var window = builder.Add(new InboundWindow(100, _budget));
            builder.From(builder.Add(Source.Repeat(each))).To(window.In0);
            builder.From(applied).To(window.In1);
            builder.From(window.Out).To(builder.Add(Sink.ForEach<object>(_passed.Enqueue)));
            return ClosedShape.Instance;
        })).Run(_system.Materializer());

    /// <summary>An empty answer passes the window behind all that the one before has let through.</summary>
    private async Task<int> ReadAfterAsync(long durable, int atLeast)
    {
        await AnswerAsync(durable);
        await Wait.UntilAsync(() => Read >= atLeast, $"{atLeast} messages are read");
        await AnswerAsync(0);
        return Read;
    }

    private async Task AnswerAsync(long bytes)
    {
        await _applied.OfferAsync(new AppliedBatch(1, bytes, null, false, null));
        _answers++;
        await Wait.UntilAsync(() => _passed.Count(message => message is ApplyProtocol.Applied) == _answers, "the answer has passed");
    }
}
