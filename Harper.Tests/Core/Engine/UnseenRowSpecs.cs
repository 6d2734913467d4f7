using Harper.Core.Commit;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>A drop keeps the rows that the dropping node had not received (rule 54).</summary>
public sealed class UnseenRowSpecs : IDisposable
{
    private readonly TestDatabase _node = new(withTable: false) { Now = 1_800_000_000_000 };
    private readonly Declaring _raft = new(Guid.NewGuid());

    [Theory]
    [InlineData("drop_table", 0, 0)]
    [InlineData("drop_table", 2, 2)]
    [InlineData("drop_table", 20_001, 20_002)]
    [InlineData("DROP TABLE", 0, 0)]
    [InlineData("DROP TABLE", 2, 2, """{"replicateTo":1}""")]
    [InlineData("DROP TABLE", 20_001, 20_002, """{"replicateTo":1}""")]
    [InlineData("TRUNCATE", 20_001, 20_002)]
    [InlineData("drop_database", 2, 3)]
    public void They_should_stay_in_a_local_table_with_an_alarm(string drop, int unseen, int kept, string? residency = null)
    {
        if (drop == "drop_table") _node.CreateTable(TestDatabase.Dogs);
        else Declare(schema => schema.With(Declaring.Table("dogs") with { Placement = new(IsByCluster: false, residency) }), _node.Engine.Positions);
        _node.Write(Declaring.Put("dogs", "seen"));
        var received = _node.Engine.Positions;
        if (unseen > 0) _node.Write([.. Enumerable.Range(0, unseen).Select(key => Declaring.Put("dogs", $"k{key}"))]);

        switch (drop)
        {
            case "drop_table": Edit(new SchemaEdit.DropTable(TestDatabase.Dogs) { Received = ReceivedVersions.Of(received) }); break;
            case "drop_database": Edit(new SchemaEdit.EndTable(HiddenTables.Schema, _node.Now + 10, 0)); break;
            case "TRUNCATE": Declare(schema => schema.With(schema.Table("dogs")!.Emptied()), received); break;
            default: Declare(schema => schema.DropTable("dogs"), received); break;
        }

        using var view = _node.Reopen().OpenView(_node.Now);
        Assert.Equal(drop == "TRUNCATE", view.Catalog.Find(TestDatabase.Dogs) is not null);
        Assert.Equal(0, _node.Engine.Counts.Rows.GetValueOrDefault(TestDatabase.Dogs));
        Assert.Equal(kept, view.Catalog.Tables.Values.Sum(table => Declaring.Rows(view, table).Count));
        Assert.Equal(kept > 0, DisplacedTables.Alarms(view.Catalog).Any());
    }

    public void Dispose() => _node.Dispose();

    private void Edit(SchemaEdit edit) => _node.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([edit]));

    private void Declare(Func<DatabaseSchema, DatabaseSchema> change, ReplicationPositions received)
    {
        var pending = Declaring.Changing(_node.Engine.Catalog, change).HavingReceived(_node.Engine.Catalog.Schema, received);
        Assert.IsType<CommitResult.Written>(_raft.Decide(_node.Engine, _node.Commit, _node.Now += 10, pending.Writes));
    }
}
