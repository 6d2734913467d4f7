using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Storage.Memory;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>A batch of write intents waits for its locks, while another transaction deletes one of its rows (ADR 46).</summary>
public sealed class PurgedIntentSpecs
{
    private const double Now = 1_764_000_000_000;

    private readonly DatabaseEngine _engine =
        DatabaseEngine.Open(new MemoryStore(), DatabaseName.Data, new NodeName("leader"), EngineSettings.Default, Now, Guid.NewGuid);

    private readonly Declaring _leader = new(Guid.NewGuid());

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_update_should_be_rejected_whether_or_not_the_tombstone_is_purged(bool isPurged)
    {
        var intents = CreateTables();
        var readAt = _leader.Last.Version;
        Decide(Declaring.Put("t", "a") with { Mode = WriteMode.Delete });
        if (isPurged) Purge();

        var result = Decide(Intent(intents, "a", WriteMode.Update, readAt));

        Assert.Equal(CommitRejection.ConditionFailed, Assert.IsType<CommitResult.Rejected>(result).Reason);
    }

    [Fact]
    public void A_transaction_should_insert_and_update_its_own_row_after_a_purge()
    {
        var intents = CreateTables();
        var readAt = _leader.Last.Version;
        Decide(Declaring.Put("t", "a") with { Mode = WriteMode.Delete });
        Purge();

        Assert.IsType<CommitResult.Written>(Decide(Intent(intents, "b", WriteMode.Insert, readAt)));
        Assert.IsType<CommitResult.Written>(Decide(Intent(intents, "b", WriteMode.Update, readAt)));
    }

    private static LocalWrite Intent(TableName intents, string key, WriteMode mode, double readAt) =>
        Declaring.Put(intents.Value, key, ("n", 1)) with { Mode = mode, Condition = new WriteCondition { UnmodifiedSince = readAt } };

    private TableName CreateTables()
    {
        Decide([.. Declaring.Changing(_engine.Catalog, schema => schema.With(Declaring.Table("t", "n"))).Writes]);
        Decide(Declaring.Put("t", "a", ("n", 0)));
        var (table, name) = (_engine.Catalog.Schema.Table("t")!, HiddenTables.IntentsOf("t", Guid.NewGuid()));
        var state = new IntentState(Guid.NewGuid(), 0, _engine.Catalog.Schema.Versions[table.RowKey], "me");
        var intents = table.Emptied() with { StagedAs = name.Value, Intents = state };
        Decide(new SchemaRow(intents.RowKey, intents).ToWrite());
        return name;
    }

    private void Purge() => Commit(new CommitRequest.Settle(_engine.Positions.Head));

    private CommitResult Decide(params LocalWrite[] writes) => _leader.Decide(_engine, Commit, Now, writes);

    private CommitResult Commit(CommitRequest request) => _engine.Commit([request], Now).Results[0];
}
