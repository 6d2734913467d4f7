using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Renames in an ordinary table, beside a node that hears of them late.</summary>
public sealed class RenamedAttributeSpecs : IDisposable
{
    private readonly TestDatabase _here = new(), _away = new(self: new NodeName("away"));

    public RenamedAttributeSpecs()
    {
        _here.Write(Insert("a", ("age", 1), ("n", 10)), Insert("b", ("age", 2)));
        Send(_here, _away);
    }

    public void Dispose()
    {
        _here.Dispose();
        _away.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rename_should_lose_no_write_of_a_node_that_was_away(bool hearsOfItFirst)
    {
        Assert.IsType<CommitResult.SchemaChanged>(Rename(_here, "age", "years"));
        Rename(_here, "n", "visits");
        (_here.Now, _away.Now) = (_here.Now + 10, _here.Now + 20);
        _here.Write(Update("a", ("years", 5), ("visits", Add(1))) with { HasAdds = true }, Update("b", ("years", 6)));
        _away.Write(Update("a", ("age", 7), ("n", Add(2))) with { HasAdds = true }, Insert("c", ("age", 3)));
        if (hearsOfItFirst) Announce(_here, _away);
        Send(_here, _away);
        Send(_away, _here);
        Announce(_away, _here);
        Announce(_here, _away);
        _away.Reopen();

        Assert.All([_here, _away], node =>
        {
            using var view = node.Engine.OpenView(node.Now);
            Assert.Equal(["id=c years=3", "id=b years=6", "id=a visits=13 years=7"], Declaring.Rows(view, node.Table, node.Table.Find("years")));
            Assert.Equal(["id", "years", "visits"], node.Table.Attributes.Select(attribute => attribute.Name));
        });
        Assert.Equal(Digest(_here), Digest(_away));
    }

    [Fact]
    public void Two_nodes_that_give_one_attribute_two_names_should_end_with_the_same()
    {
        Rename(_here, "age", "years");
        Rename(_away, "age", "old");
        Announce(_here, _away);
        Announce(_away, _here);

        Assert.All([_here, _away], node => Assert.Equal("id=b old=2", node.Read("b")));
    }

    [Fact]
    public void A_name_that_records_may_hold_should_be_refused()
    {
        Rename(_here, "age", "years");
        Assert.All(["n", "age"], name => Assert.IsType<CommitResult.Rejected>(Rename(_here, "years", name)));
        Assert.IsType<CommitResult.Rejected>(Declare(_here, FormerNames.None, "age", "years"));
        Assert.IsType<CommitResult.Rejected>(_here.Commit(new CommitRequest.Schema([new SchemaEdit.CreateAttribute(TestDatabase.Dogs, "age")])));
    }

    [Fact]
    public void A_schema_file_should_rename_and_the_file_from_before_should_not_take_that_back()
    {
        Assert.IsType<CommitResult.SchemaChanged>(Declare(_here, FormerNames.None.Add("age", "years"), "years"));
        Assert.IsType<CommitResult.SchemaChanged>(Declare(_here, FormerNames.None, "age"));

        Assert.Equal("id=b years=2", _here.Read("b"));
        Assert.Null(_here.Table.Find("age"));
    }

    [Fact]
    public void Subscribers_should_get_a_late_write_under_the_present_name()
    {
        Rename(_here, "age", "years");
        _away.Now = _here.Now + 10;
        _away.Write(Insert("c", ("age", 3)));
        Send(_away, _here);

        var events = PresentNames.Of(_here.Engine.ReadLog(0, 1 << 20), _here.Engine.Catalog);
        Assert.Equal("id=c years=3", Text(events.Transactions[^1].Changes[0].Change.Value));
    }

    [Fact]
    [RaisesAlarm("because the table no longer has", "has a renamed attribute")]
    public void An_attribute_by_which_rows_are_filtered_should_keep_its_name_or_raise_an_alarm()
    {
        var filter = RowFilter.Parse($$$"""{"edge": "edge", "gets": { "{{{TestDatabase.Dogs}}}": {"age": 1} }, "gives": { } }""");
        _here.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(filter.Edge, filter)]));
        Assert.IsType<CommitResult.Rejected>(Rename(_here, "age", "years"));
        Assert.IsType<CommitResult.Rejected>(Declare(_here, FormerNames.None.Add("age", "years"), "years"));
        Assert.Empty(RenameProblems.Alarms(_here.Engine.Catalog, [filter], [_away.Name]));
        Rename(_away, "age", "years");
        Announce(_away, _here);

        Assert.Contains("'age'", Assert.Single(RenameProblems.Alarms(_here.Engine.Catalog, [filter], [])));
        Assert.Contains("keeps two", Assert.Single(RenameProblems.Alarms(_here.Engine.Catalog, [], [_away.Name])));
    }

    [Fact]
    public void A_leader_should_know_a_unique_attribute_by_its_former_name()
    {
        var name = new TableName("people");
        var file = new TableSpec(name, "id", [new(0, "email", "String", Indexed: true) { IsUnique = true }]) { SchemaDefined = true, IsAgreed = true };
        _here.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.EnsureTable(file, Declared: true)]));
        var proposal = Proposal.Of(_here.Engine.Catalog, new CommitRequest.Local([Declaring.Put("people", "a")], null));
        _here.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.RenameAttribute(name, "email", "mail")]));

        Assert.Equal("email", Assert.Single(proposal.Tables[0].Unique));
        Assert.Null(proposal.Lack(_here.Engine.Catalog));
    }

    private static CommitResult Rename(TestDatabase node, string attribute, string to) =>
        node.Commit(new CommitRequest.Schema([new SchemaEdit.RenameAttribute(TestDatabase.Dogs, attribute, to)]));

    private static CommitResult Declare(TestDatabase node, System.Collections.Immutable.ImmutableDictionary<string, string?> former, params string[] attributes)
    {
        var file = new TableSpec(TestDatabase.Dogs, "id", [.. attributes.Select(name => new AttributeDefinition(0, name, "Int"))])
        {
            SchemaDefined = true,
            NestedTypes = FormerNames.AddTo(null, former),
        };
        return node.Commit(new CommitRequest.Schema([new SchemaEdit.EnsureTable(file, Declared: true)]));
    }

    private static void Announce(TestDatabase from, TestDatabase to) => to.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema(
        SchemaAnnouncement.Edits(to.Engine.Catalog, to.Engine.Name, SchemaAnnouncement.Of(from.Engine.Catalog, TableFilter.All, withOptions: true))));

    private static void Send(TestDatabase from, TestDatabase to)
    {
        foreach (var entry in from.Log().Where(entry => entry.Stamp.Origin == from.Name))
        {
            var transaction = new Transaction(entry.Stamp, null, [.. entry.Changes.Select(logged => logged.Change)]);
            to.Commit<CommitResult.Applied>(new CommitRequest.Remote(transaction, entry.Previous, from.Name, FromOriginal: false, null));
        }
    }

    private static string Digest(TestDatabase node)
    {
        using var view = node.Engine.OpenView(node.Now);
        return TableDigest.Of(view, node.Table, DigestForm.Full).Sha256;
    }
}
