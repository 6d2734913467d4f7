using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Callers;
using Harper.Actors.Operations;
using Harper.Client;
using Harper.Core.Agreement;
using Harper.Host.Embedding;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Moving;

/// <summary>Versions, conditional writes and transactions that run again, in the client and in JavaScript.</summary>
public sealed class ReadChangeWriteSpecs(ReadChangeWriteSpecs.Shop shop) : IClassFixture<ReadChangeWriteSpecs.Shop>
{
    private const string Source = """
        const { Tally } = tables;
        const status = (promise) => promise.then(() => 'ok', (error) => error.statusCode);
        const meddle = (id, count) => transaction(() => Tally.put({ id, count }));
        const cases = {
          raise: (id, request) => transaction.checked(async () => {
            const tally = await Tally.get(id, request);
            await Tally.patch(id, { count: tally.count + 1 }, request);
          }),
          async versions(id) {
            const { record, version } = await Tally.getVersioned(id);
            const write = (action) => status(transaction(action));
            return [
              record.count, version, await Tally.getVersioned('none') ?? null,
              await write(() => Tally.patch(id, { count: 1 }, { ifVersion: version })),
              await write(() => Tally.put({ id, count: 2 }, { ifVersion: version })),
              await write(() => Tally.delete(id, { ifVersion: version })),
              await write(() => Tally.put(id, { count: 3 }, { ifVersion: null })),
              await write(() => Tally.put(id, { count: 4 }, { ifVersion: undefined })),
            ];
          },
          async again(id) {
            const seen = [];
            await transaction.checked(async () => {
              const [{ count }] = await Tally.search({ conditions: [['id', id]], select: ['count'] }).toArray();
              const other = await Tally.get(`${id}x`);
              seen.push(count);
              if (seen.length === 1) await meddle(id, 1);
              if (seen.length === 2) await meddle(`${id}x`, 0);
              if (seen.length === 3) await meddle(id, 2).then(() => Promise.reject(new Error('stale')));
              (await Tally.update(`${id}y`)).count = count + (other ? 10 : 0);
            });
            return [seen, (await Tally.get(`${id}y`)).count];
          },
          async refusals(id) {
            let runs = 0;
            return [
              await status(transaction.checked(async () => Tally.put({ id, count: (await Tally.get(id), ++runs) }, { ifVersion: 'old' }))), runs,
              await status(transaction.checked(async () => meddle(id, (await Tally.get(id)).count + 1), { timeout: 0 })),
              await status(transaction.checked(async () => databases.other.Far.put({ id, count: (await Tally.get(id)).count }))),
              await status(transaction.checked(async (own) => own.commit())),
            ];
          },
          async operations(id) {
            const add = { operation: 'sql', sql: `UPDATE Tally SET count = count + 1 WHERE id = '${id}x'` };
            await meddle(`${id}x`, 0);
            const run = async (operation) => {
              let runs = 0;
              const ended = await transaction.checked(async () => {
                const { count } = await Tally.get(id);
                await Tally.operation(operation);
                if (++runs === 1) await meddle(id, count + 1);
              }).then(() => 'ok', (error) => `${error.statusCode} ${error.message.includes('server.operation')}`);
              return [ended, runs];
            };
            const harmless = [await run({ operation: 'sql', sql: 'SELECT id FROM Tally' }), await run({ operation: 'delete', ids: ['none'] })];
            return [...harmless, await run(add), (await Tally.get(`${id}x`)).count];
          },
        };
        export class Case extends Resource { post(name) { return cases[name](this.getId(), this); } }
        """;

    private readonly string _key = ThreeNodes.NewKey();

    private ITable<Tally> Tallies => shop.Client.Table<Tally>();

    [Theory, InlineData(false), InlineData(true)]
    public async Task Racing_transactions_should_keep_every_update(bool inJavaScript)
    {
        await Tallies.InsertAsync(new Tally(_key));
        var each = LongRun.Scale(5, 25);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async _ =>
        {
            for (var i = 0; i < each; i++)
            {
                if (inJavaScript) Assert.StartsWith("204", await RunAsync("raise"));
                else await Tallies.ModifyAsync(_key, tally => tally with { Count = tally.Count + 1 });
            }
        }));
        Assert.Equal(20 * each, (await Tallies.GetAsync(_key))!.Count);
    }

    [Fact]
    public async Task A_version_should_allow_one_write_and_be_the_same_on_every_road()
    {
        await Tallies.InsertAsync(new Tally(_key));
        var first = (await Tallies.GetVersionedAsync(_key))!;
        Assert.Equal($"""200 [0,"{first.Version}",null,"ok",412,412,412,400]""", await RunAsync("versions"));
        Assert.False(await Tallies.TryUpsertAsync(first.Record, first.Version));
        Assert.False(await Tallies.TryDeleteAsync(_key, first.Version));
        var second = (await Tallies.GetVersionedAsync(_key))!;
        Assert.Equal(1, second.Record.Count);
        Assert.True(await Tallies.TryUpdateAsync(_key, second.Version, patch => patch.Set(tally => tally.Count, 2)));
        Assert.True(await Tallies.TryDeleteAsync(_key, (await Tallies.GetVersionedAsync(_key))!.Version));
        Assert.Null(await Tallies.ModifyAsync(_key, tally => tally));
    }

    [Fact]
    public async Task A_script_should_run_again_when_a_found_or_a_missing_record_changes_even_if_it_has_failed()
    {
        await Tallies.InsertAsync(new Tally(_key));
        Assert.Equal("200 [[0,1,1,2],12]", await RunAsync("again"));
        Assert.Equal("200 [412,1,409,400,400]", await RunAsync("refusals"));
    }

    [Fact]
    public async Task A_script_should_fail_by_name_where_running_again_would_repeat_the_write_of_an_operation()
    {
        await Tallies.InsertAsync(new Tally(_key));
        Assert.Equal("""200 [["ok",2],["ok",2],["409 true",1],1]""", await RunAsync("operations"));
    }

    [Fact]
    public async Task A_transaction_of_the_client_should_run_again_for_its_reads_but_not_for_its_own_checks()
    {
        var runs = 0;
        await shop.Client.TransactAsync(async transaction =>
        {
            var found = await transaction.GetAsync(Tallies, _key);
            if (++runs < 3) await Tallies.UpsertAsync(new Tally(_key, runs));
            if (runs == 2) throw new InvalidOperationException("stale");
            transaction.Upsert(Tallies, new Tally(_key + "x", found?.Count ?? -1));
        });
        Assert.Equal((3, 2), (runs, (await Tallies.GetAsync(_key + "x"))!.Count));

        var refusal = await Assert.ThrowsAsync<HarperException>(() => shop.Client.TransactAsync(async transaction =>
            transaction.Check(Tallies, _key + "x", null).Upsert(Tallies, (await transaction.GetAsync(Tallies, _key))! with { Count = ++runs })));
        Assert.Equal((412, 4, 2), (refusal.Status, runs, (await Tallies.GetAsync(_key))!.Count));
    }

    [Fact]
    public async Task A_version_should_tell_a_role_nothing_of_what_it_may_not_read()
    {
        await Tallies.InsertAsync(new Tally(_key));
        const string Role = """
            {"permission": {"data": {"tables": {"Tally": {"read": true, "insert": false, "update": false, "delete": false,
             "attribute_permissions": [{"attribute_name": "id", "read": true, "insert": false, "update": false}]}}}}}
            """;
        var read = $$"""
            {"operation":"search_by_id","table":"Tally","ids":["{{_key}}"],"get_attributes":["*"],"versions":true,"impersonate":{"role":{{Role}}} }
            """;
        var before = await RunAsOperationAsync(read);
        await Tallies.UpsertAsync(new Tally(_key, 1));
        Assert.Equal(before.GetRawText(), (await RunAsOperationAsync(read)).GetRawText());
        var step = $$"""{"operation":"check","table":"Tally","id":"{{_key}}","version":"{{before[0].GetProperty("version")}}"}""";
        await RunAsOperationAsync($$"""{"operation":"transaction","operations":[{{step}}],"impersonate":{"role":{{Role}}} }""");
        var blind = $$"""{"operation":"transaction","operations":[{{step}}],"impersonate":{"role":{"permission":{} } } }""";
        Assert.Equal(403, (await Assert.ThrowsAsync<HarperException>(() => RunAsOperationAsync(blind))).Status);
    }

    [Fact]
    public async Task A_named_write_that_reaches_the_writer_after_a_pause_should_not_overwrite_what_its_client_has_written_since()
    {
        await Tallies.InsertAsync(new Tally(_key, 2));
        var paused = OperationNode.Admin with { WriteName = new WriteName("1-a", 1, IsInDoubt: false) { NotAfter = RequestLedger.Now - 1 } };
        var old = Encoding.UTF8.GetBytes(JsonSerializer.Serialize(ThreeNodes.Upsert(_key, 1)));
        Assert.Equal(408, (await shop.Node.Host.Operations!.RunAsync(old, paused, CallOrigin.Http, default)).Status);
        Assert.Equal(2, (await Tallies.GetAsync(_key))!.Count);
    }

    private Task<JsonElement> RunAsOperationAsync(string operation) =>
        shop.Client.RunAsync(JsonNode.Parse(operation)!.AsObject());

    private Task<string> RunAsync(string name) => shop.Node.AskAsync($"/Case/{_key}", "POST", $"\"{name}\"");

    public sealed class Shop : IAsyncLifetime
    {
        private readonly OneNode _one = new();

        internal ComponentNode Node => _one.Node;

        internal HarperClient Client { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await _one.InitializeAsync();
            await Node.DoAsync(new Application
            {
                ["schema.graphql"] = """type Tally @table { id: ID @primaryKey count: Int } type Far @table(database: "other") { id: ID @primaryKey }""",
                ["resources.js"] = Source,
            }.Deployment("shop"));
            Client = new HarperClient(new LocalConnection(Node.Host.Operations!, OperationNode.Admin), new() { TransactionTimeout = Wait.Deadline });
        }

        public ValueTask DisposeAsync() => _one.DisposeAsync();
    }
}
