using Xunit;

namespace Harper.Tests.Queries;

/// <summary>A dot makes a path in conditions and orders, but a selection takes it for a part of the name.</summary>
public sealed class DottedSelectionSpecs : IDisposable
{
    private readonly QueryNode _node = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("id,home.city", "home{city}")]
    [InlineData("boss.home.city", "boss{home{city}}")]
    [InlineData("boss{home.city}", "home{city}")]
    [InlineData("name.first,other.x", null)]
    public async Task A_path_should_be_refused_with_its_right_spelling(string select, string? right)
    {
        await _node.Sql.DeclareAsync("type T @table { id: Int @primaryKey name: String home: Any bossId: Int boss: T @relationship(from: bossId) }");
        await _node.FillAsync("T", "[{'id':1,'bossId':1,'home':{'city':'Oslo'},'name.first':'a','other.x':2}]");

        var answer = await _node.UrlAsync("T", $"select({select})");

        Assert.Contains(right is null ? "name.first" : $"write {right}", answer, StringComparison.Ordinal);
        Assert.Equal(right is not null, answer.StartsWith("400", StringComparison.Ordinal));
    }
}
