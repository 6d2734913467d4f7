using System.Buffers;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Logs;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Proves that those who read the log are not misled by changes of a peer that can be read before their sync.</summary>
[Slow]
public sealed class ShownChangeSpecs : ClusterSpecBase
{
    private const int Changes = 200;

    private static readonly NodeName Peer = new("peer");

    private double _version;

    [Fact]
    public async Task A_subscriber_should_be_told_each_value_once_while_a_peer_changes_a_record_briskly()
    {
        var (node, database) = await StartWithTableAsync();
        Show(database, 0);
        using var session = node.Data.Open(new Caller(null, SuperUser: true));
        using var deadline = new CancellationTokenSource(Wait.Deadline);
        var query = new SubscribedQuery(session, session.Table(DatabaseName.Data, TestDatabase.Dogs, Grants.Read), RecordQuery.Everything);
        var (told, writing) = (new List<int>(), default(Task));
        await foreach (var happened in new TableEvents(query, null).ReadAsync(deadline.Token))
        {
            if (happened.Write is not { } write) continue;
            told.Add(ValueOf(write));
            if (told[^1] == Changes) break;
            writing ??= Task.Run(() => Enumerable.Range(1, Changes).ToList().ForEach(value => Show(database, value)), deadline.Token);
        }

        await writing!;
        Assert.Equal(Enumerable.Range(0, Changes + 1), told);
    }

    [Fact]
    public async Task The_log_should_have_a_change_that_was_read_before_its_sync()
    {
        var (node, database) = await StartWithTableAsync();
        var read = new LogOperations(node.Databases, jobs: null!).Entries.Single(entry => entry.Name == "read_transaction_log");
        var fields = JsonSerializer.SerializeToUtf8Bytes(new { operation = read.Name, database = "data", table = TestDatabase.Dogs.Value });
        var call = new OperationCall(read.Name, OperationFields.ParseBody(fields), new Caller(null, SuperUser: true), CallOrigin.Http);
        var (shown, cancellation) = (0, TestContext.Current.CancellationToken);
        await Wait.UntilAsync(async () =>
        {
            Show(database, ++shown);
            Show(database, ++shown);
            var wasUnsynced = database.Engine.Unsynced is not null;
            var (answer, bytes) = (await read.Run(call, cancellation), new ArrayBufferWriter<byte>());
            await using (var json = new Utf8JsonWriter(bytes)) await answer.WriteToAsync(json, cancellation);
            Assert.Equal(shown, JsonElement.Parse(bytes.WrittenSpan).GetArrayLength());
            return wasUnsynced;
        }, "the log is asked for before a sync");
    }

    private static int ValueOf(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return JsonElement.Parse(bytes.WrittenSpan).GetProperty("value").GetProperty("x").GetInt32();
    }

    private async Task<(ClusterNode Node, IDatabaseHandle Database)> StartWithTableAsync()
    {
        var node = await StartAsync(new ClusterNodeOptions("127.0.0.2") { Network = Network });
        await node.CallAsync(new { operation = "create_table", database = "data", table = TestDatabase.Dogs.Value, primary_key = "id" });
        return (node, node.Databases.Find(DatabaseName.Data)!);
    }

    /// <summary>Returns when the change can be read, which may be before its sync.</summary>
    private void Show(IDatabaseHandle database, int value)
    {
        var (previous, engine) = (_version, database.Engine);
        _version = Math.Max(previous, database.Now) + 1;
        _ = database.CommitAsync(TestDatabase.Remote(Peer, _version, previous, Records.Put("a", ("id", "a"), ("x", value))) with { IsPatient = true });
        Assert.True(SpinWait.SpinUntil(() => engine.Shown.Through.GetValueOrDefault(Peer) >= _version, Wait.Deadline));
    }
}
