using System.Text;
using Harper.Migrate;
using Xunit;

namespace Harper.Tests.PostgresMigration;

public sealed class MigrationRuleSpecs
{
    [Fact]
    public void A_url_should_give_both_clients_the_same_values()
    {
        var url = new ServerUrl("postgresql://ann:p%2F'w@one:1,[::1]/my%20shop?sslmode=verify-full", "--to");
        Assert.Equal("one:1,[::1]:5432/my shop", url.ToString());
        Assert.Equal(@"user='ann' password='p/\'w' dbname='my shop' host='one,::1' port='1,5432' sslmode='verify-full'", url.ForLibpq(withPassword: true));
        Assert.DoesNotContain("password", url.ForLibpq(withPassword: false), StringComparison.Ordinal);
        Assert.Equal("p/'w", url.ForNpgsql().Password);
        Assert.Equal(Npgsql.SslMode.VerifyFull, url.ForNpgsql().SslMode);
    }

    [Theory]
    [InlineData("host=one password=secret")]
    [InlineData("postgres://ann:secret@one")]
    [InlineData("postgres://ann:secret/shop")]
    [InlineData("postgres://ann:1/secret@one/shop")]
    [InlineData("postgres://ann:secret@one:99999/shop")]
    [InlineData("postgres://one/shop?password=a&secret")]
    [InlineData("postgres://one/shop?sslmode=secret")]
    public void A_malformed_url_should_be_rejected_without_being_quoted(string url) =>
        Assert.DoesNotContain("secret", Assert.Throws<MigrationException>(() => new ServerUrl(url, "--to")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("'")]
    [InlineData("\"")]
    [InlineData("$_$")]
    public void Quoted_text_should_not_start_an_entry_of_a_dump(string quote)
    {
        const string Heading = "\n--\n-- Name: it's; Type: FUNCTION; Schema: public; Owner: -\n--\n";
        var sql = $"CREATE {quote}$${Heading.Replace("'", "''")}\\x\nSET default_x = 1;\n{quote};";
        var entry = Assert.Single(DumpEntry.Parse($"SET a = 1;{Heading}{sql}\nSET default_table_access_method = heap;\n\\unrestrict key\n", false));
        Assert.Equal(("function public.it's", sql), (entry.Title, entry.Sql));
    }

    [Fact]
    public void A_large_value_should_be_copied_in_small_blocks_without_splitting_a_character()
    {
        var large = string.Concat(Enumerable.Repeat("😀\t", 100_000));
        var blocks = SqlText.CopyBlocks([[null, large], ["", @"\N"]]).Select(block => Encoding.UTF8.GetString(block.Span)).ToList();
        Assert.Equal($"\\N\t{large.Replace("\t", @"\t")}\n\t\\\\N\n", string.Concat(blocks));
        Assert.All(blocks, block => Assert.InRange(block.Length, 0, Session.BufferBytes));
    }

    [Fact]
    public void A_checksum_should_ignore_order_and_block_boundaries_but_not_duplicates()
    {
        Assert.Equal(Of("ab\ncd\n"), Of("c", "d\na", "b\n"));
        Assert.NotEqual(Of("a\na\n"), Of("b\nb\n"));

        static (long, UInt128) Of(params string[] blocks)
        {
            using var checksum = new RowChecksum();
            foreach (var block in blocks) checksum.Append(Encoding.UTF8.GetBytes(block));
            return checksum.Value;
        }
    }
}
