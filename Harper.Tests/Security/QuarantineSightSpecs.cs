using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Quarantine;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Security;

public sealed class QuarantineSightSpecs
{
    [Fact]
    public async Task The_quarantine_should_show_a_role_only_the_changes_of_tables_that_it_may_read()
    {
        using var node = new OperationNode(more: (databases, _) => [new QuarantineOperations(databases)]);
        await node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        var peer = new NodeName("127.0.0.9");
        var (dog, cat) = (Support.Records.Put("rex") with { Table = new("dog") }, Support.Records.Put("tom") with { Table = new("cat") });
        Change[][] held = [[cat], [cat, dog], [dog]];
        for (var i = 0; i < held.Length; i++)
        {
            var transaction = new Transaction(new Stamp(1000 + i, peer), null, [.. held[i]]);
            await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Quarantine(transaction, peer, $"about {held[i][0].Table}", null, null));
        }
        using var permission = JsonDocument.Parse("""{"operations":["get_quarantine"],"data":{"tables":{"dog":{"read":true}}}}""");
        var bob = new Caller("bob", SuperUser: false) { Role = RolePermissionReader.Read(permission.RootElement) };

        var shown = (await node.CallAsync("""{"operation":"get_quarantine","limit":2}""", bob)).Body!.AsArray();

        Assert.Equal(2, shown.Count);
        Assert.All(shown, entry => Assert.Equal("""[{"table":"dog","hash_value":"rex"}]""", entry!["changes"]!.ToJsonString()));
        Assert.DoesNotContain("about cat", shown.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal("about dog", (string?)shown[1]!["reason"]);
        Assert.Equal(403, (await node.CallAsync("""{"operation":"get_quarantine","values":true}""", bob)).Status);
    }

    [Fact]
    public async Task A_super_user_should_see_the_values_that_are_needed_to_repeat_a_change()
    {
        using var node = new OperationNode(more: (databases, _) => [new QuarantineOperations(databases)]);
        await node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        var peer = new NodeName("127.0.0.9");
        var put = Support.Records.Put("rex", ("age", 3)) with { Table = new("dog") };
        var inRun = new RunningTotal(1, new Increment(7), 10).EncodeWith(new Increment(2));
        var patch = put with { Kind = ChangeKind.Patch, Value = new EncodedRecord(new Shape(["age"]), inRun) };
        var truncated = put with { Value = new EncodedRecord(new Shape(["age"]), new byte[] { 0xCB, 0 }) };
        Change[] changes = [put, patch, truncated, put with { Kind = ChangeKind.Delete, Value = EncodedRecord.Empty }];
        for (var i = 0; i < changes.Length; i++)
        {
            var transaction = new Transaction(new Stamp(1000 + i, peer), null, [changes[i]]);
            await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Quarantine(transaction, peer, "refused", null, null));
        }

        var shown = (await node.CallAsync("""{"operation":"get_quarantine","values":true}""")).Body!.AsArray();

        string[] expected =
        [
            """{"table":"dog","hash_value":"rex","operation":"put","value":{"id":"rex","age":3}}""",
            """{"table":"dog","hash_value":"rex","operation":"patch","value":{"age":{"__op__":"add","value":2}}}""",
            """{"table":"dog","hash_value":"rex","operation":"put","unreadable":true}""",
            """{"table":"dog","hash_value":"rex","operation":"delete"}""",
        ];
        Assert.Equal(expected, shown.Select(entry => entry!["changes"]![0]!.ToJsonString()));
    }
}
