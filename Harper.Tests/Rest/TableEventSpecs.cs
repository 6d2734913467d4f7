using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>What a subscriber is told that reads more slowly than others write.</summary>
public sealed class TableEventSpecs : IDisposable
{
    private static readonly NodeName One = new("one"), Other = new("other");

    private readonly OperationNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("age=gt=0")]
    public async Task A_record_that_was_changed_and_deleted_should_be_told_as_deleted_once(string query)
    {
        await _node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        await _node.DoAsync("""{"operation":"insert","table":"dog","records":[{"id":"a","age":1}]}""");
        var table = _node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName("dog"))!;
        using var session = new DataAccess(_node.Databases, new OperationSettings()).Open(OperationNode.Admin);
        var request = new ResourceRequest { Method = "GET", Target = new ResourceTarget("", query), Data = session, Body = GivenBody.Empty };
        await using var events = new TableResource(DatabaseName.Data, table).SubscribeAsync(request, null, TestContext.Current.CancellationToken).GetAsyncEnumerator();
        Assert.Equal("a put", await NextAsync(events));

        await _node.DoAsync("""{"operation":"update","table":"dog","records":[{"id":"a","age":2}]}""");
        await _node.DoAsync("""{"operation":"delete","table":"dog","ids":["a"]}""");
        await _node.DoAsync("""{"operation":"insert","table":"dog","records":[{"id":"b","age":1}]}""");
        Assert.Equal("a delete", await NextAsync(events));
        Assert.Equal("b put", await NextAsync(events));
    }

    [Fact]
    public async Task The_time_that_a_subscriber_takes_to_read_should_not_count_against_the_deadline_of_its_search()
    {
        await _node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        await _node.DoAsync(JsonSerializer.Serialize(new { operation = "insert", table = "dog", records = Enumerable.Range(0, 100).Select(id => new { id }) }));
        var table = _node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName("dog"))!;
        var clock = new HandMovedTime();
        var settings = new OperationSettings { ReadClock = clock, ReadSlice = TimeSpan.Zero };
        using var session = new DataAccess(_node.Databases, settings).Open(OperationNode.Admin);
        var request = new ResourceRequest { Method = "GET", Target = new ResourceTarget("", ""), Data = session, Body = GivenBody.Empty };
        var cancellation = TestContext.Current.CancellationToken;
        await using var events = new TableResource(DatabaseName.Data, table).SubscribeAsync(request, null, cancellation).GetAsyncEnumerator(cancellation);
        Assert.Equal("0 put", await NextAsync(events));
        clock.Move(settings.ReadDeadline);
        for (var id = 1; id < 100; id++) Assert.Equal($"{id} put", await NextAsync(events));
    }

    [Fact]
    public async Task Rows_that_the_log_cannot_show_should_be_told_although_they_came_while_the_first_records_were_read()
    {
        await _node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        await _node.DoAsync("""{"operation":"insert","table":"dog","records":[{"id":"a"}]}""");
        var database = _node.Databases.Find(DatabaseName.Data)!;
        using var session = new DataAccess(_node.Databases, new OperationSettings()).Open(OperationNode.Admin);
        var request = new ResourceRequest { Method = "GET", Target = new ResourceTarget("", ""), Data = session, Body = GivenBody.Empty };
        var cancellation = TestContext.Current.CancellationToken;
        var resource = new TableResource(DatabaseName.Data, database.Engine.Catalog.Find(new TableName("dog"))!);
        await using var events = resource.SubscribeAsync(request, null, cancellation).GetAsyncEnumerator(cancellation);
        Assert.Equal("a put", await NextAsync(events));

        // A trim raises the log's floor, as the end of a copy does.
        await _node.DoAsync("""{"operation":"insert","table":"dog","records":[{"id":"b"}]}""");
        await database.CommitAsync(new CommitRequest.TrimLog(database.Engine.Positions.Head));
        await _node.DoAsync("""{"operation":"insert","table":"dog","records":[{"id":"c"}]}""");
        foreach (var told in (string[])[" reset", "a put", "b put", "c put"]) Assert.Equal(told, await NextAsync(events));
    }

    [Fact]
    public void A_row_whose_base_is_still_to_come_should_not_count_as_seen()
    {
        var seen = new EventId(ImmutableDictionary<NodeName, double>.Empty.Add(Other, 10));
        var row = new Row(new Stamp(5, One), true, EncodedRecord.Empty, [new AttributeStamp("age", new Stamp(10, Other))], [], null);
        Assert.False(seen.HasAllOf(row));
        Assert.True(seen.After(new Stamp(5, One)).HasAllOf(row));
        Assert.True(seen.HasAllOf(row with { Base = default }));
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<ResourceEvent> events)
    {
        while (await events.MoveNextAsync())
        {
            if (events.Current.Write is not { } write) continue;
            using var stream = new MemoryStream();
            using (var json = new Utf8JsonWriter(stream))
            {
                json.WriteStartObject();
                write(json);
                json.WriteEndObject();
            }
            var happened = JsonNode.Parse(stream.ToArray())!;
            return $"{happened["id"]} {happened["type"]}";
        }
        return "the end";
    }
}
