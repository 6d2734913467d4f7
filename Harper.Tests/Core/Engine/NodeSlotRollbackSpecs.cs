using Harper.Core.Commit;
using Harper.Core.TransactionLog;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

public sealed class NodeSlotRollbackSpecs
{
    [Fact]
    public void A_slot_that_begins_at_a_trimmed_log_should_notice_a_rollback()
    {
        using TestDatabase node = new(), rolledBack = new();
        foreach (var each in (TestDatabase[])[node, rolledBack]) each.Write(Insert("old"));
        node.Now += 1000;
        node.Commit(new CommitRequest.TrimLog(node.Write(Insert("lost")).Stamp.Version));

        var slot = new ReplicationSlot("slot", Guid.Empty, 0) { Node = node.Name.Value }.StartingAt(node.Engine.Positions);
        slot = (slot with { Confirmed = node.Now + 100 }).WithLastEntry(node.Engine);
        rolledBack.Now = node.Now + 50;
        rolledBack.Write(Insert("new"));

        Assert.Contains("lost changes", slot.FindGap(rolledBack.Engine), StringComparison.Ordinal);
    }
}
