using Harper.Core.Schema;
using Xunit;

namespace Harper.Tests.Postgres;

public sealed class NewerBuiltInSpecs
{
    [Theory]
    [InlineData("length(SHA224 (b)) = 28", true)]
    [InlineData("('x' || h)::bit(8)::int > 0", true)]
    [InlineData("CAST(t AS time with time zone) IS NULL", true)]
    [InlineData("j @? '$.a ? (@ > 1)'", true)]
    [InlineData("j @? '$.\"a?\"[*]'", false)]
    [InlineData("scale > 0 AND name <> 'it''s a scale (1)' AND \"host (a)\" <> $$@@$$", false)]
    [InlineData("CURRENT_USER", true)]
    [InlineData("user_id > 0 AND \"user\" <> t.user", false)]
    [InlineData("current_timestamp::time without time zone", false)]
    public void Only_what_an_earlier_release_cannot_compute_should_need_an_upgraded_cluster(string expression, bool isNewer) =>
        Assert.Equal(isNewer, NewerBuiltIns.FeatureOf(expression) is not null);
}
