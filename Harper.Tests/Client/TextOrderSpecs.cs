using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>
/// Texts have the order of their code points, wherever an operator runs. The specs run without cultures, where C# compares UTF-16 units: that puts the
/// emoji before the wide A. <see cref="Releases.Client.ClientLineSpecs"/> has a program with a culture.
/// </summary>
[Collection(nameof(ClientNode))]
[Slow]
public sealed class TextOrderSpecs(ClientNode node)
{
    private static readonly string[] Names = ["Rex", "Zed", "abby", "Örjan", "\uFF21", "\U0001F415"];

    [Fact]
    public async Task A_node_should_order_texts_alike_with_a_page_and_without()
    {
        var notices = new List<string>();
        var names = (await FillAsync(notices)).Select(dog => dog.Name!);
        Assert.Equal(Names, await names.Order().ToArrayAsync());
        Assert.Equal(Names, await names.Order().Take(9).ToArrayAsync());
        Assert.Equal(Names, await names.Order().Distinct().ToArrayAsync());
        Assert.Equal(Names, await names.Distinct().OrderBy(name => name, StringComparer.Ordinal).ToArrayAsync());
        Assert.Equal((Names[0], Names[^1]), (await names.MinAsync(), await names.MaxAsync()));
        Assert.Equal(["Zed", "Rex"], await names.Order().Distinct().Where(name => name.Length == 3)
            .OrderBy(name => name.Length).ThenByDescending(name => name).ToArrayAsync());
        Assert.Empty(notices);
    }

    [Fact]
    public async Task The_program_should_order_texts_as_a_node_does()
    {
        var dogs = await FillAsync([]);
        var names = dogs.Select(dog => dog.Name!).Reverse();
        Func<Dog, int> age = dog => dog.Age;
        Func<Dog, string> nameOf = dog => dog.Name!;
        IOrderedAsyncEnumerable<string> unsorted = names.OrderBy(_ => 0);
        IAsyncEnumerable<string>[] sorted =
        [
            names.Order(),
            names.Order().Take(9),
            names.Order(StringComparer.Ordinal),
            names.OrderByDescending(name => name).Reverse(),
            names.OrderBy(_ => 0).ThenBy(name => name),
            names.OrderBy(name => (0, name)),
            names.OrderBy(name => (object)name),
            names.OrderBy((name, _) => ValueTask.FromResult(name)),
            unsorted.ThenBy(_ => 0).ThenBy(name => name),
            dogs.OrderBy(nameOf).Select(nameOf),
            dogs.OrderBy(age).ThenBy(age).ThenBy(nameOf).Select(nameOf),
        ];
        foreach (var query in sorted) Assert.Equal(Names, await query.ToArrayAsync());

        Assert.Equal(Names[^1], await names.MaxAsync());
        Assert.Equal(Names[^1], await names.MaxAsync(StringComparer.Ordinal));
        Assert.Equal(Names[^1], (await dogs.MaxByAsync(dog => dog.Name))!.Name);
        Assert.Equal(Names[^2], await names.Where(name => name[0] > 'Ö').MinAsync());
        Assert.Equal(Names[^2], await names.Where(name => name[0] > 'Ö').MinByAsync(name => name));
        Assert.Equal("abby", await names.Order(StringComparer.OrdinalIgnoreCase).FirstAsync());
    }

    private async Task<ITable<Dog>> FillAsync(List<string> notices)
    {
        var dogs = node.Noting(notices).Table<Dog>((await node.NewTableAsync<Dog>(Way.InProcess)).Name);
        await dogs.InsertAsync(Names.Select((name, place) => new Dog($"{place * 5 % 6}", name)));
        return dogs;
    }
}
