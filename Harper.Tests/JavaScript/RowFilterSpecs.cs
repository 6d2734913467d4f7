using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.JavaScript;

/// <summary>Two nodes, of which the first runs any code that it is sent. Ann may read the keys and titles of reports, and not whose they are.</summary>
public sealed class Reports : IAsyncLifetime
{
    private const string Schema = """
        type Report @table { id: Int @primaryKey  owner: String  title: String  v: [Float] @indexed(type: "HNSW", distance: "euclidean") }
        type Draft @table { id: ID @primaryKey  owner: String }
        type Parcel @table { id: ID @primaryKey }
        """;

    private const string Code = """
        const AsyncFunction = (async () => {}).constructor;
        export class Run extends Resource {
          allowCreate() { return true; }
          async post(code) { return (await new AsyncFunction('context', 'mine', code)(this.getContext(), ({ owner }) => owner === 'ann')) ?? null; }
        }
        export class Allowed extends tables.Report {
          allowRead(user, target) {
            target.rowFilter = ({ owner }) => owner === user.username;
            return true;
          }
        }
        export class Mine extends tables.Report {
          get(target) {
            target.rowFilter = ({ owner }, context) => owner === context.user.username;
            return super.get(target);
          }
        }
        """;

    public Reports()
    {
        var prefix = Loopback.TakePrefix();
        (Node, Peer) = (new ComponentNode(prefix + ".1", "--JAVASCRIPT_MAXISOLATES", "1"), new ComponentNode(prefix + ".2"));
    }

    internal ComponentNode Node { get; }

    internal ComponentNode Peer { get; }

    public Task<string> RunAsync(string code, string user = "admin") =>
        Node.AskAsync("/Run/", "POST", System.Text.Json.JsonSerializer.Serialize($"const {{ Report, Draft, Parcel }} = tables; {code}"), user);

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(Node.StartAsync(), Peer.StartAsync());
        await Node.DoAsync(new Application { ["schema.graphql"] = Schema, ["resources.js"] = Code }.Deployment("reports"));
        var records = Enumerable.Range(0, 600).Select(id => new { id, owner = id % 100 == 7 ? "ann" : "bob", title = $"t{id}", v = new[] { id, 0 } });
        await Node.DoAsync(new { operation = "insert", table = "Report", records });
        object[] attributes = [new { attribute_name = "title", read = true, insert = false, update = false }];
        var rights = new { read = true, insert = false, update = false, delete = false, attribute_permissions = attributes };
        await Node.DoAsync(new { operation = "add_role", role = "reader", permission = new { data = new { tables = new { Report = rights } } } });
        await Node.DoAsync(new { operation = "add_user", role = "reader", username = "ann", password = SecuredNode.Password, active = true });
        await Peer.JoinAsync(Node);
        await Task.WhenAll(Node.UntilInStepAsync(1), Peer.UntilInStepAsync(1));
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Node.DisposeAsync().AsTask(), Peer.DisposeAsync().AsTask());
}

[CollectionDefinition(nameof(Reports))]
public sealed class OnReports : ICollectionFixture<Reports>;

/// <summary>The functions by which code narrows a query are obeyed, or refused by name.</summary>
[Collection(nameof(Reports))]
public sealed class RowFilterSpecs(Reports reports)
{
    [Theory]
    [InlineData("return Report.search({ rowFilter: mine }).map(({ id }) => id)", "[7,107,207,307,407,507]")]
    [InlineData("return [...Report.search({ rowFilter: mine, select: 'id', offset: 2, limit: 3 })]", "[207,307,407]")]
    [InlineData("return Report.search({ rowFilter: mine, limit: 0 })", "[]")]
    [InlineData("return Report.search(Object.assign([{ attribute: 'id', comparator: 'lt', value: 200 }], { rowFilter: mine })).map(({ id }) => id)", "[7,107]")]
    [InlineData("return Report.search({ vectorFilter: mine, sort: { attribute: 'v', target: [300, 0] }, limit: 2, select: 'id' })", "[307,207]")]
    [InlineData("return Report.search({ vectorFilter: mine, rowFilter: ({ id }) => id > 400, select: 'id' })", "[407,507]")]
    [InlineData("return [(await Report.get({ id: 7, rowFilter: mine })).id, await Report.get({ id: 8, rowFilter: mine })]", "[7,null]")]
    public async Task A_read_should_give_only_what_passes_its_filters(string code, string expected) =>
        Assert.Equal($"200 {expected}", await reports.RunAsync(code));

    [Fact]
    public async Task A_filter_should_see_the_attributes_that_its_caller_may_not_read()
    {
        Assert.Equal("""200 [{"id":7,"title":"t7"},{"id":107,"title":"t107"}]""", await reports.Node.AskAsync("/Mine/?limit(2)", user: "ann"));
        Assert.Equal("""200 {"id":7,"title":"t7"}""", await reports.Node.AskAsync("/Mine/7", user: "ann"));
        Assert.StartsWith("404", await reports.Node.AskAsync("/Mine/8", user: "ann"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_filter_that_allowRead_sets_should_narrow_a_query_in_the_body_too() => Assert.Equal(
        "200 [7,107]", await reports.Node.AskAsync("/Allowed/", "QUERY", """{"select":"id","limit":2}""", "ann"));

    [Fact]
    public async Task A_delete_should_leave_what_does_not_pass_its_filter() => Assert.Equal("""200 [false,["d2"]]""", await reports.RunAsync("""
        await Promise.all([Draft.put('d1', { owner: 'ann' }), Draft.put('d2', { owner: 'bob' })]);
        const conditions = [{ attribute: 'id', comparator: 'starts_with', value: 'd' }];
        await Draft.delete({ conditions, rowFilter: mine });
        return [await Draft.delete({ id: 'd2', rowFilter: mine }), await Draft.search({ conditions, select: 'id' }).toArray()];
        """));

    [Fact]
    public async Task A_subscriber_should_hear_only_of_its_own_records_and_lose_one_that_it_gives_away() => Assert.Equal(
        """200 ["put s1","put s3","delete s1","message s3","delete s3"]""", await reports.RunAsync("""
            await transaction(() => Promise.all([Draft.put('s1', { owner: 'ann' }), Draft.put('s2', { owner: 'bob' })]));
            const eventFilter = ({ type, id, value }) => (type === 'message' ? value === 'public' : id !== 's2');
            const events = await Draft.subscribe({ rowFilter: mine, eventFilter });
            const steps = [
              async () => { await transaction(() => Draft.delete('s2')); await transaction(() => Draft.put('s3', { owner: 'ann' })); },
              () => transaction(() => Draft.patch('s1', { owner: 'bob' })),
              async () => { for (const text of ['secret', 'public']) await transaction(() => Draft.publish('s3', text)); },
              () => transaction(() => Draft.delete('s3')),
            ];
            const heard = [];
            for await (const { type, id, value } of events) {
              heard.push(`${type} ${id}${value?.owner === 'bob' || value === 'secret' ? ' of another' : ''}`);
              if (steps.length === 0) break;
              await steps.shift()();
            }
            return heard;
            """));

    [Theory]
    [InlineData("return Report.search({ rowFilter: 'owner=ann' })", "rowFilter must be a function")]
    [InlineData("return Report.search({ rowFilter: async () => false })", "rowFilter must not return a promise")]
    [InlineData("return Report.search({ rowFilter: mine, explain: true })", "rowFilter")]
    [InlineData("return Report.search({ attribute: 'owner', value: 'bob', rowFilter: mine })", "rowFilter")]
    [InlineData("return Report.search({ sort: { attribute: 'v', target: [1, 0], vectorFilter: mine }, limit: 1 })", "vectorFilter")]
    [InlineData("await Report.subscribe({ rowFilter: mine, limit: 1 })", "rowFilter")]
    [InlineData("await Report.subscribe({ rowFilter: mine, select: ['id'] })", "rowFilter")]
    [InlineData("await Report.patch({ id: 8, rowFilter: mine }, { title: 'taken' }, context)", "rowFilter")]
    [InlineData("await Report.update({ id: 8, rowFilter: mine })", "rowFilter")]
    [InlineData("return server.operation({ operation: 'search_by_id', table: 'Report', ids: [8], rowFilter: mine })", "rowFilter")]
    public async Task A_filter_that_cannot_be_obeyed_should_be_refused_by_name(string code, string reason) =>
        Assert.Matches($"^400 .*{reason}", await reports.RunAsync(code));
}
