using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Mending;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

public sealed class MendedKeyMarkSpecs
{
    [Fact]
    public void A_mended_database_should_still_know_the_greatest_key_that_it_has_generated()
    {
        using var node = new TestDatabase();
        node.Write(Records.Insert("") with { Key = KeyCodec.FromNumber(7), KeyOrigin = KeyOrigin.Counted });
        DatabaseMending.Mend(node.Store, DatabaseName.Data, node.Name, Guid.NewGuid, [], [], []);
        IDatabaseEngine mended = node.Reopen();
        Assert.Equal(7, mended.GeneratedTo(node.Table, 1));
    }
}
