using Harper.Core.Agreement;
using Harper.Core.Backups;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.Storage.Memory;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Backups;

/// <summary>Peers read every version of a strongly consistent table from the log, also after a restore (rule 9).</summary>
public sealed class SupersededCommitSpecs
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rebuilt_log_should_keep_a_commit_that_a_newer_row_has_superseded(bool fromBucket)
    {
        using var live = new TestDatabase();
        var raft = AgreedOrigin.Of(Guid.NewGuid());
        var newer = new CopiedChange(Records.Put("a", ("x", 2)), new Stamp(20, raft));
        live.Commit(new CommitRequest.MergeRows([newer], new NodeName("peer")));
        using var restored = new TestDatabase(((MemoryStore)live.Store).Copy());
        live.Receive(raft, 10, 0, Records.Put("a", ("x", 1)));

        if (fromBucket)
        {
            var segment = new ChangeList();
            segment.Add(live.Log()[0]);
            var entry = ChangeList.Read(segment.AppendTo(new ByteBuilder())).Single().Logged!;
            restored.Commit(new CommitRequest.Replay(entry, new HashSet<TableName>()));
        }
        else
        {
            LogReplay.Run(restored.Engine, live.Engine, live.Now, TestContext.Current.CancellationToken);
        }

        var logged = Assert.Single(restored.Log()[0].Changes);
        Assert.Equal((true, "id=a x=1", "id=a x=2"), (logged.IsPassedOn, Records.Text(logged.Change.Value), restored.Read("a")));
    }
}
