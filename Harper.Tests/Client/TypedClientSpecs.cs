using System.ComponentModel.DataAnnotations.Schema;
using System.Linq.Expressions;
using System.Text.Json;
using Harper.Client;
using Harper.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>Typed tables, queries and subscriptions do the same over the network and in process.</summary>
[Collection(nameof(ClientNode))]
public sealed class TypedClientSpecs(ClientNode node)
{
    private static readonly DateTimeOffset Epoch = new(2020, 1, 1, 0, 0, 0, TimeSpan.FromHours(2));

    public static TheoryData<Way> Ways => [Way.Network, Way.InProcess];

    [Theory, MemberData(nameof(Ways))]
    public async Task Records_should_be_written_changed_and_deleted(Way way)
    {
        var dogs = await node.NewTableAsync<Dog>(way);
        var rex = new Dog("a?b *\"ü\n🐕", "Rex", 4) { Weight = 0.1, Born = Epoch, Collar = Size.Large, Owner = new Owner("Ulm") };
        await dogs.InsertAsync(rex);
        Assert.Equal(rex, await dogs.GetAsync(rex.Id!));
        Assert.Equal(409, (await Assert.ThrowsAsync<HarperException>(() => dogs.InsertAsync(rex))).Status);

        var both = await dogs.InsertAsync([rex, new Dog(null, "Fly")]);
        Assert.Equal([rex.Id!], both.Skipped);
        Assert.Equal("Fly", (await dogs.GetAsync(Assert.Single(both.Written)))!.Name);
        Assert.Empty((await dogs.UpsertAsync([])).Written);
        Assert.Empty(await dogs.GetManyAsync<string>([]).ToListAsync());

        Assert.True(await dogs.UpdateAsync(rex.Id!, patch => patch.Add(dog => dog.Age, 2).Set(dog => dog.Collar, Size.Medium).Set(dog => dog.Owner, null)));
        Assert.Equal(rex with { Age = 6, Collar = Size.Medium, Owner = null }, await dogs.GetAsync(rex.Id!));
        await dogs.UpsertAsync(new Dog(rex.Id));
        Assert.Equal(new Dog(rex.Id), await dogs.GetAsync(rex.Id!));

        Assert.True(await dogs.DeleteAsync(rex.Id!));
        Assert.False(await dogs.DeleteAsync(rex.Id!));
        Assert.False(await dogs.UpdateAsync(rex.Id!, patch => patch.Set(dog => dog.Age, 1)));
        Assert.Null(await dogs.GetAsync(rex.Id!));
    }

    [Theory, MemberData(nameof(Ways))]
    public async Task Values_should_come_back_as_they_were_or_be_refused(Way way)
    {
        var bills = await node.NewTableAsync<Bill>(way);
        var bill = new Bill(long.MaxValue, 19.99m, Guid.NewGuid(), [0, 255], new DateTime(2024, 2, 29, 1, 2, 3, 456, DateTimeKind.Utc), new DateOnly(2024, 3, 1));
        Assert.Equal([long.MaxValue], (await bills.InsertAsync(bill)).Written);
        Assert.Equivalent(bill, await bills.Where(found => found.Sum > 19.98m && found.Payer == bill.Payer && found.Due == bill.Due).SingleAsync(), strict: true);
        Assert.Equal(bill.At.AddDays(1), (await RewrittenAsync(bill with { At = bill.At.AddDays(1).AddTicks(1234) })).At);
        Assert.Contains("round it", (await Assert.ThrowsAsync<JsonException>(() => RewrittenAsync(bill with { Sum = 1m / 3 }))).Message);

        async Task<Bill> RewrittenAsync(Bill changed) => (await bills.GetAsync((await bills.UpsertAsync(changed)).Written[0]))!;
    }

    [Theory, MemberData(nameof(Ways))]
    [Slow]
    public async Task A_query_should_find_what_the_same_predicate_finds_in_a_list(Way way)
    {
        var random = new Random(21);
        string?[] names = ["Rex", "rex", "Re*", "", "Fly", "4", null];
        var all = Enumerable.Range(0, 200).Select(index => new Dog($"{index:000}", names[random.Next(names.Length)], random.Next(10))
        {
            Weight = random.Next(3) == 0 ? null : random.Next(8) / 2.0, IsGood = random.Next(2) == 0, Size = (Size)random.Next(3), Collar = (Size)random.Next(3),
            Born = Epoch.AddHours(random.Next(9)), Tags = random.GetItems(["big", "bigger", "old"], random.Next(3)), Owner = new Owner(random.Next(2) == 0 ? "Ulm" : "Rom"),
        }).ToList();
        var dogs = await node.NewTableAsync<Dog>(way);
        await dogs.InsertAsync(all);

        Owner? nobody = null;
        double? unknown = null;
        List<int> ages = [1, 3], none = [];
        Size[] sizes = [Size.Small, Size.Large];
        Expression<Func<Dog, bool>>[] negatable =
        [
            dog => dog.Name == "Re*", dog => dog.Name != "", dog => dog.Name == null, dog => 3 < dog.Age, dog => dog.Age <= 4.5, dog => dog.Weight >= 2,
            dog => dog.Weight.HasValue, dog => dog.Weight < unknown, dog => dog.IsGood, dog => dog.Size > Size.Small, dog => dog.Collar == Size.Large,
            dog => dog.Born < Epoch.AddHours(4).ToUniversalTime(), dog => dog.Owner!.City == "Ulm", dog => ages.Contains(dog.Age), dog => none.Contains(dog.Age),
            dog => sizes.Contains(dog.Collar), dog => nobody == null || dog.Owner!.City == nobody.City, dog => dog.Id == "007",
            dog => dog.Age > 2 && !(dog.Weight < 2 || dog.IsGood && dog.Name != "Fly"),
        ];
        Expression<Func<Dog, bool>>[] predicates =
        [
            .. negatable, .. negatable.Select(predicate => predicate.Update(Expression.Not(predicate.Body), predicate.Parameters)),
            dog => dog.Tags!.Contains("big"), dog => dog.Name != null && dog.Name.StartsWith("Re", StringComparison.Ordinal),
            dog => dog.Id!.EndsWith('7'), dog => dog.Owner!.City.Contains("lm"),
        ];
        foreach (var first in predicates)
            foreach (var second in random.GetItems(predicates, 2).Prepend(first))
            {
                var found = await dogs.Where(first).Where(second).Select(dog => dog.Id).Order().ToListAsync();
                Assert.True(found.SequenceEqual(all.Where(first.Compile()).Where(second.Compile()).Select(dog => dog.Id)), $"{first} and {second} found {found.Count}");
            }

        Assert.Equal(
            all.OrderByDescending(dog => dog.Age).ThenBy(dog => dog.Weight).ThenBy(dog => dog.Id).Skip(5).Take(50).Skip(3).Take(90).Select(dog => dog.Id),
            await dogs.OrderByDescending(dog => dog.Age).ThenBy(dog => dog.Weight).ThenBy(dog => dog.Id).Skip(5).Take(50).Skip(3).Take(90).Select(dog => dog.Id).ToListAsync());
        Assert.Equal(all.Select(dog => dog.Weight).Order(), await dogs.OrderBy(dog => dog.Weight).Select(dog => dog.Weight).ToListAsync());
        Assert.Empty(await dogs.Take(2).Skip(2).ToListAsync());
    }

    [Fact]
    public void A_query_that_a_node_would_answer_wrongly_should_be_refused()
    {
        var dogs = node.Remote.Table<Dog>();
        Expression<Func<Dog, bool>>[] predicates =
        [
            dog => dog.Name!.Contains("re", StringComparison.CurrentCulture), dog => dog.Collar > Size.Small, dog => dog.Collar == dog.Size,
            dog => (int)dog.Collar + 1 == 2, dog => dog.ToString() == "", dog => Math.Round(dog.Weight!.Value) == 2, dog => (byte)dog.Age == 1,
        ];
        Assert.All(predicates, predicate => Assert.Contains("AsAsyncEnumerable", Assert.Throws<NotSupportedException>(() => dogs.Where(predicate)).Message));
        Assert.Throws<NotSupportedException>(() => dogs.Where(dog => dog.Age + 1 > 3).SubscribeAsync());
        Assert.Throws<NotSupportedException>(() => dogs.Take(1).SubscribeAsync());
        Assert.Contains("[PrimaryKey]", Assert.Throws<InvalidOperationException>(() => node.Remote.Table<Owner>()).Message);
    }

    [Theory, MemberData(nameof(Ways))]
    [Slow]
    public async Task A_long_answer_should_arrive_whole_and_may_be_left_early(Way way)
    {
        var dogs = await node.NewTableAsync<Dog>(way);
        await dogs.InsertAsync(Enumerable.Range(0, 2000).Select(index => new Dog($"{index:0000}") { Owner = new Owner(new string('x', 1000)) }));
        Assert.Equal("0000", (await dogs.AsAsyncEnumerable().FirstAsync()).Id);
        Assert.Equal(2000, await dogs.AsAsyncEnumerable().CountAsync());
        var report = await dogs.Where(dog => dog.Id == "0007").ExplainAsync();
        Assert.Equal(("by key", 1, 1), (report.Plan, report.RecordsRead, report.Returned));
    }

    [Theory, MemberData(nameof(Ways))]
    public async Task A_transaction_should_write_all_or_nothing(Way way)
    {
        var (client, dogs, others) = (node.By(way), await node.NewTableAsync<Dog>(way), await node.NewTableAsync<Dog>(way));
        var failing = client.BeginTransaction().Insert(dogs, new Dog("rex")).Delete(client.Table<Dog>("missing"), "rex");
        Assert.Contains("missing", (await Assert.ThrowsAsync<HarperException>(() => failing.CommitAsync())).Message);
        Assert.Empty(await dogs.ToListAsync());

        var results = await client.BeginTransaction().Insert(dogs, new Dog("rex")).Upsert(others, new Dog("a"), new Dog("b"))
            .Update(dogs, "rex", patch => patch.Add(dog => dog.Age, 1)).Delete(others, "c").AllowSkips().CommitAsync();
        Assert.Equal([1, 2, 1, 0], results.Select(result => result.Written.Count));
        Assert.Equal(1, (await dogs.SingleAsync()).Age);
    }

    [Theory, MemberData(nameof(Ways))]
    public async Task A_subscription_should_follow_its_query_and_go_on_after_a_place(Way way)
    {
        var dogs = await node.NewTableAsync<Dog>(way);
        await dogs.InsertAsync([new Dog("old", Age: 9), new Dog("young", Age: 1)]);
        var grown = dogs.Where(dog => dog.Age > 2);
        using var ended = new CancellationTokenSource();
        await using var changes = grown.SubscribeAsync().GetAsyncEnumerator(ended.Token);
        await changes.ExpectAsync("Put old", "Loaded");
        await dogs.InsertAsync(new Dog("puppy"));
        await dogs.DeleteAsync("puppy");
        await dogs.UpdateAsync("young", patch => patch.Add(dog => dog.Age, 2));
        var change = await changes.NextAsync();
        Assert.Equal(new Dog("young", Age: 3), change.Record);
        await dogs.UpdateAsync("old", patch => patch.Set(dog => dog.Age, 0));
        await changes.ExpectAsync("Delete old");
        await ended.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(changes.NextAsync);

        await using var resumed = grown.SubscribeAsync(change.Place).GetAsyncEnumerator();
        await resumed.ExpectAsync("Delete old");
        Assert.Equal(ChangeKind.Loaded, (await dogs.Where(dog => false).SubscribeAsync().FirstAsync()).Kind);
        Assert.Equal(400, (await Assert.ThrowsAsync<HarperException>(async () => await grown.SubscribeAsync("nowhere").FirstAsync())).Status);
        Assert.Equal(404, (await Assert.ThrowsAsync<HarperException>(async () => await node.By(way).Table<Dog>("missing").SubscribeAsync().FirstAsync())).Status);
    }

    [Fact]
    public async Task A_table_that_exists_should_gain_what_the_type_has_gained()
    {
        await node.Remote.RunAsync(new { operation = "create_table", database = "shop", table = "bill", primary_key = "number" });
        await node.Remote.RunAsync(new { operation = "insert", database = "shop", table = "bill", records = new[] { new { number = 1 } } });
        var bills = (await Task.WhenAll(node.Remote.EnsureTableAsync<Bill>(), node.Remote.EnsureTableAsync<Bill>()))[0];
        Assert.Equal(new Bill(1, 0, default, null, default, default), await bills.Where(bill => bill.Scan == null).SingleAsync());
        Assert.Contains("'number'", (await Assert.ThrowsAsync<InvalidOperationException>(() => node.Remote.EnsureTableAsync<Dog>("bill", "shop"))).Message);
    }

    [Fact]
    public async Task A_subscriber_should_see_no_more_than_its_role_may_read()
    {
        await (await node.Remote.EnsureTableAsync<Dog>("guarded")).InsertAsync(new Dog("rex", "Rex", 4));
        await node.Remote.RunAsync(JsonElement.Parse("""
            {"operation": "add_role", "role": "names", "permission": {"data": {"tables": {"guarded": {"read": true, "insert": false, "update": false, "delete": false,
             "attribute_permissions": [{"attribute_name": "name", "read": true, "insert": false, "update": false}]}}}}}
            """));
        await node.Remote.RunAsync(new { operation = "add_user", role = "names", username = "reader", password = SecuredNode.Password, active = true });
        using var reader = new HarperClient(ClientNode.Url, "reader", SecuredNode.Password);
        var dogs = reader.Table<Dog>("guarded");
        Assert.Equal(new Dog("rex", "Rex"), (await dogs.SubscribeAsync().FirstAsync()).Record);
        Assert.Equal(403, (await Assert.ThrowsAsync<HarperException>(async () => await dogs.Where(dog => dog.Age == 4).SubscribeAsync().FirstAsync())).Status);
        using var stranger = new HarperClient(new HarperClientOptions { Urls = [ClientNode.Url] });
        Assert.Equal(401, (await Assert.ThrowsAsync<HarperException>(async () => await stranger.Table<Dog>("guarded").SubscribeAsync().FirstAsync())).Status);
    }

    [Theory]
    [InlineData(ClientNode.Url, SecuredNode.Password, HealthStatus.Healthy)]
    [InlineData(ClientNode.Url, "wrong", HealthStatus.Unhealthy)]
    [InlineData("http://127.17.1.3:9925", SecuredNode.Password, HealthStatus.Unhealthy)]
    public async Task Services_should_get_tables_and_a_health_check(string url, string password, HealthStatus expected)
    {
        var services = new ServiceCollection().AddLogging().AddHarperClient(options => (options.Urls, options.Username, options.Password) = ([url], "admin", password));
        services.AddHealthChecks().AddHarper();
        await using var provider = services.BuildServiceProvider();
        Assert.Equal("shop", provider.GetRequiredService<ITable<Bill>>().Database);
        Assert.Equal(expected, (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Table("bill", Schema = "shop")]
    private sealed record Bill([PrimaryKey] long Number, decimal Sum, Guid Payer, byte[]? Scan, DateTime At, DateOnly Due);
}
