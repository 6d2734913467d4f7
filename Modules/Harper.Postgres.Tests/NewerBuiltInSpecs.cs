using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

[Slow]
public sealed class NewerBuiltInSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Table = "CREATE TABLE t (b bytea, s text, j jsonb, a int[], scale int)";

    [Theory]
    [InlineData("length(SHA224 (b)) = 28", true)]
    [InlineData("md5(b) <> ''", true)]
    [InlineData("md5(s) <> ''", false)]
    [InlineData("array_position(a, 1, 2) > 0", true)]
    [InlineData("array_position(a, 1) > ln(2.0)", false)]
    [InlineData("scale > gcd(4, 6)", true)]
    [InlineData("('x' || s)::bit(8)::int > 0", true)]
    [InlineData("CAST(s AS time with time zone) IS NULL", true)]
    [InlineData("s::citext = 'a'", true)]
    [InlineData("to_tsvector('simple', s) IS NULL", true)]
    [InlineData("a <> '{{1}}'", true)]
    [InlineData("a <> ARRAY[a]", true)]
    [InlineData("j @? '$.a ? (@ > 1)'", true)]
    [InlineData("j @? '$.\"a?\"[*]'", false)]
    [InlineData("scale > 0 AND s <> 'it''s a scale (1)::citext' AND concat(s, 1, 2) LIKE $$@@$$", false)]
    [InlineData("current_timestamp::time without time zone IS NULL", false)]
    [InlineData("s <> N'a'", true)]
    [InlineData("s <> 'a'\n'b'", true)]
    [InlineData("s <> 'a''\n''b' AND s <> bpchar 'n'", false)]
    [InlineData("make_interval(days := scale) IS NULL", true)]
    [InlineData("s SIMILAR TO 'a' ESCAPE '#'", true)]
    [InlineData("timestamp(0) without time zone '2020-01-01' IS NULL", true)]
    public async Task Only_what_an_earlier_release_cannot_compute_should_need_an_upgraded_cluster(string condition, bool isNewer)
    {
        Assert.Equal(isNewer, await NeedsUpgradeAsync($"ALTER TABLE t ADD CHECK ({condition})"));
        Assert.Equal(isNewer, await NeedsUpgradeAsync($"CREATE VIEW v AS SELECT s FROM t WHERE {condition}"));
    }

    [Theory]
    [InlineData("ALTER TABLE t ALTER s SET DEFAULT CURRENT_USER", true)]
    [InlineData("CREATE VIEW v AS SELECT CURRENT_USER, row_to_json(t) FROM t", false)]
    [InlineData("ALTER TABLE t ALTER s SET DEFAULT uuidv7(); ALTER TABLE t ALTER s DROP DEFAULT", false)]
    [InlineData("ALTER TABLE t ALTER s SET DEFAULT uuidv7(); CREATE TABLE u (LIKE t INCLUDING ALL); DROP TABLE t", true)]
    [InlineData("ALTER TABLE t ADD g text GENERATED ALWAYS AS (md5(b)) STORED", true)]
    [InlineData("CREATE INDEX ON t (md5(b)); ALTER TABLE t RENAME b TO c", true)]
    [InlineData("CREATE INDEX ON t (md5(s)); ALTER TABLE t ALTER s TYPE bytea USING b", true)]
    [InlineData("CREATE VIEW v AS SELECT x.s FROM t JOIN t u USING (s) AS x", true)]
    [InlineData("CREATE VIEW v AS SELECT u.* FROM t JOIN t AS u USING (s)", false)]
    [InlineData("CREATE VIEW v AS SELECT (t).* FROM t", true)]
    [InlineData("CREATE VIEW v AS SELECT s FROM t WHERE EXISTS (SELECT WHERE scale > 0)", true)]
    [InlineData("CREATE VIEW v AS SELECT upper(s COLLATE \"C\") FROM t", true)]
    public async Task The_need_for_an_upgraded_cluster_should_follow_the_expression(string statements, bool isNewer) =>
        Assert.Equal(isNewer, await NeedsUpgradeAsync(statements));

    private async Task<bool> NeedsUpgradeAsync(string statements)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        var answer = await probe.AskAsync($"DROP TABLE IF EXISTS t, u CASCADE; {Table}; {statements}");
        Assert.False(answer.Contains("error", StringComparison.Ordinal), probe.Complaint);
        return kennel.Node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Schema.HasExtendedFeatures;
    }
}
