using Harper.Core.Commit;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>A released version opens a database exactly as long as it reads all of it rightly. Version 0.1.0 opens the formats 1 and 2.</summary>
public sealed class StoredFormatSpecs : ExpiryScenes
{
    [Fact]
    public void The_first_evicted_row_should_raise_the_format_for_good()
    {
        A.Write(Insert("k", ("user", "ann")) with { ExpiresAt = Start + Second });
        Pass(Day);
        Assert.Equal(1, FormatOf(A));
        Assert.Equal(1, Evict(A));
        Assert.Equal(3, FormatOf(A));

        A.Reopen();
        A.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, ResidencyRule.Parse("""{"copies":1}"""))]));
        Assert.Equal(3, FormatOf(A));
    }

    [Fact]
    public void An_eviction_from_a_table_that_is_not_replicated_should_keep_the_format()
    {
        using var node = new TestDatabase(withTable: false);
        node.CreateTable(TestDatabase.Dogs, static spec => spec with { Replicate = false });
        node.Write(Insert("k", ("user", "ann")) with { ExpiresAt = node.Now + Second });
        node.Now += Day;
        Assert.Equal(1, Evict(node));
        Assert.Equal(1, FormatOf(node));
        Settle(node);
        Assert.Null(node.Row("k"));
    }

    [Fact]
    public void A_rule_by_row_in_a_schema_should_raise_the_format()
    {
        using var node = new TestDatabase(withTable: false);
        node.CreateTable(TestDatabase.Dogs, static spec => spec with { NestedTypes = """{"rows":{"read":"id = $user"}}""" });
        node.Reopen();
        Assert.Equal(7, FormatOf(node));
    }

    private static int FormatOf(TestDatabase node)
    {
        var value = new ByteBuilder();
        Assert.True(node.Store.TryGet(Family.Meta, [(byte)MetaKind.Format], value));
        return value.Written[0];
    }
}
