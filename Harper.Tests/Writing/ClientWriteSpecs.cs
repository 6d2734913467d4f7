using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Text.Json.Serialization;
using Harper.Client;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>The C# client loses no record and no digit without saying so.</summary>
[Collection(nameof(WritingNode))]
public sealed class ClientWriteSpecs(WritingNode node)
{
    [Fact]
    public async Task A_transaction_should_throw_when_a_step_finds_no_record()
    {
        var products = await NewTableAsync<Product>();
        await products.InsertAsync(new Product("a", 10));
        var moving = node.Client.BeginTransaction()
            .Update(products, "a", patch => patch.Add(it => it.Stock, -5)).Update(products, "nobody", patch => patch.Add(it => it.Stock, 5));
        Assert.Equal(409, (await Assert.ThrowsAsync<HarperException>(() => moving.CommitAsync())).Status);
        Assert.Equal(10, (await products.SingleAsync()).Stock);
        Assert.Equal(["nobody"], (await moving.AllowSkips().CommitAsync())[1].Skipped);
    }

    [Fact]
    public async Task A_record_that_was_read_should_get_the_null_and_the_default_that_its_JSON_leaves_out()
    {
        var seats = await NewTableAsync<Seat>();
        await seats.InsertAsync(new Seat("a", "ann", 3));
        await seats.UpsertAsync(new Seat("a", null, 4));
        Assert.Equal(new Seat("a", "ann", 4), await seats.GetAsync("a"));
        await seats.ModifyAsync("a", seat => seat with { Owner = null, Row = 0 });
        Assert.Equal(new Seat("a", null, 0), await seats.GetAsync("a"));
    }

    [Fact]
    public async Task Keys_that_are_not_set_should_be_generated_and_written_back()
    {
        await GenerateAsync(Guid.NewGuid());
        await GenerateAsync(7);
        await GenerateAsync(7L);
        await GenerateAsync("seven");

        async Task GenerateAsync<TKey>(TKey given)
        {
            var notes = await NewTableAsync<Keyed<TKey>>();
            Keyed<TKey>[] all = [new(), new() { Id = given }, new(), new()];
            await notes.UpsertAsync(all[..3]);
            await node.Client.BeginTransaction().Insert(notes, all[3]).CommitAsync();
            Assert.Equal(4, await notes.CountAsync());
            Assert.Equal(given, all[1].Id);
            foreach (var note in all) Assert.Equal(note.Text, (await notes.GetAsync(note.Id!))!.Text);
        }
    }

    [Fact]
    public async Task A_key_should_be_found_by_its_mark_and_stay_zero_where_the_type_says_so()
    {
        var floors = await NewTableAsync<Floor>();
        await floors.InsertAsync(new Floor { Number = 0, Door = new Keyed<int>() });
        Assert.NotNull(await floors.GetAsync(0));
    }

    [Fact]
    public async Task A_key_that_the_table_would_make_too_large_should_be_refused_before_the_write()
    {
        await node.Client.RunAsync(new { operation = "create_table", table = "untyped", primary_key = "id" });
        var notes = node.Client.Table<Keyed<int>>("untyped");
        await Assert.ThrowsAsync<InvalidOperationException>(() => notes.InsertAsync(new Keyed<int>()));
        Assert.Empty(await notes.ToListAsync());
    }

    [Fact]
    public async Task An_index_that_a_type_has_gained_should_be_built()
    {
        await (await node.Client.EnsureTableAsync<Product>("gaining")).InsertAsync(new Product("a", 10));
        var products = await node.Client.EnsureTableAsync<IndexedProduct>("gaining");
        var description = await node.Client.RunAsync(new { operation = "describe_table", table = "gaining" });
        Assert.Contains("""{"attribute":"stock","type":"Int","indexed":true}""", description.GetRawText());
        Assert.Equal("a", (await products.Where(product => product.Stock > 5).SingleAsync()).Id);
    }

    [Fact]
    public async Task Any_amount_should_be_added_to_a_decimal()
    {
        var products = await NewTableAsync<Product>();
        await products.InsertAsync(new Product("a", 0, 10m));
        foreach (var amount in (decimal[])[5.00m, -0.25m, 19.99m]) await products.UpdateAsync("a", patch => patch.Add(it => it.Price, amount));
        Assert.Equal(34.74m, Math.Round((await products.SingleAsync()).Price, 12));
    }

    [Fact]
    public async Task A_client_should_leave_a_node_that_does_not_know_its_user()
    {
        await using var other = await new ComponentNode(Loopback.TakePrefix() + ".2").StartAsync();
        await node.Node.DoAsync(new { operation = "add_user", role = "super_user", username = "program", password = SecuredNode.Password, active = true });
        string[] urls = [$"http://{other.Address}:9925", $"http://{node.Node.Address}:9925"];
        using var client = new HarperClient(new HarperClientOptions { Urls = urls, Username = "program", Password = SecuredNode.Password });
        await client.RunAsync(new { operation = "insert", table = "Note", records = (object[])[new { id = "moved" }] });
        using var stranger = new HarperClient(new HarperClientOptions { Urls = urls, Username = "stranger", Password = SecuredNode.Password });
        Assert.Equal(401, (await Assert.ThrowsAsync<HarperException>(() => stranger.RunAsync(new { operation = "user_info" }))).Status);
    }

    private Task<ITable<T>> NewTableAsync<T>() where T : class => node.Client.EnsureTableAsync<T>("t" + Guid.NewGuid().ToString("N"));

    private sealed record Product(string Id, int Stock, decimal Price = 0);

    private sealed record IndexedProduct(string Id, [Indexed] int Stock);

    private sealed class Keyed<TKey>
    {
        public TKey? Id { get; set; }

        public string Text { get; set; } = Guid.NewGuid().ToString();
    }

    private sealed class Floor
    {
        [Key, DatabaseGenerated(DatabaseGeneratedOption.None)]
        public int Number { get; set; }

        public Keyed<int>? Door { get; set; }
    }

    private sealed record Seat(
        string Id, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Owner,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Row);
}
