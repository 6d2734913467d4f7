using System.Collections.Concurrent;
using System.Diagnostics;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Client;

[Collection(nameof(ClientNode))]
[Slow]
public sealed class ClientTraceSpecs(ClientNode node)
{
    [Theory, InlineData(Way.Network), InlineData(Way.InProcess)]
    public async Task Each_call_should_be_a_span_of_its_caller_without_values(Way way)
    {
        var dogs = await node.NewTableAsync<Dog>(way);
        using var request = new Activity("request").Start();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Harper.Client",
            Sample = (ref options) => options.TraceId == request.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await dogs.InsertAsync(new Dog("secret"));
        await dogs.Where(dog => dog.Id == "secret").ToListAsync();
        await dogs.CountAsync();
        await dogs.SubscribeAsync().FirstAsync();
        await Assert.ThrowsAsync<HarperException>(() => node.By(way).Table<Dog>("missing").GetAsync("secret"));

        Assert.Equal(
            [$"insert {dogs.Name} ", $"search_by_conditions {dogs.Name} ", "sql ", $"subscribe {dogs.Name} ", "search_by_id missing 404"],
            spans.Select(span => $"{span.DisplayName} {span.GetTagItem("error.type")}"));
        Assert.All(spans, span => Assert.Equal((request.SpanId, "harper"), (span.ParentSpanId, span.GetTagItem("db.system.name"))));
        Assert.DoesNotContain(spans.SelectMany(span => span.Tags), tag => tag.Value!.Contains("secret", StringComparison.Ordinal));
        Assert.Same(request, Activity.Current);
    }
}
