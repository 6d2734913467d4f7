using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Text.Json;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>A key that a program has chosen is kept, and a table that it has is used as it is.</summary>
[Collection(nameof(ClientNode))]
public sealed class KeyChoiceSpecs(ClientNode node)
{
    [Fact]
    public async Task An_upsert_should_write_under_zero_and_under_the_empty_GUID()
    {
        await UpsertTwiceAsync(0);
        await UpsertTwiceAsync(0L);
        await UpsertTwiceAsync(Guid.Empty);

        async Task UpsertTwiceAsync<TKey>(TKey zero) where TKey : struct
        {
            var notes = await node.NewTableAsync<Note<TKey>>(Way.InProcess);
            await notes.UpsertAsync(new Note<TKey> { Id = zero, Text = "x" });
            Assert.Equal("y", (await notes.ModifyAsync(zero, note => new Note<TKey> { Text = "y" }))!.Text);
            Assert.Equal((1, "y"), (await notes.CountAsync(), (await notes.GetAsync(zero))!.Text));
        }
    }

    [Fact]
    public async Task An_insert_should_keep_a_zero_that_a_constructor_was_given_and_replace_one_that_was_left()
    {
        var settings = await node.NewTableAsync<Setting>(Way.InProcess);
        Assert.Equal([0], (await settings.InsertAsync(new Setting(0, "x"))).Written);
        Assert.Contains("Identity", (await Assert.ThrowsAsync<HarperException>(() => settings.InsertAsync(new Setting(0, "y")))).Message);

        var client = node.By(Way.InProcess);
        await settings.InsertAsync([new Setting(0, "a"), new Setting(0, "b")]);
        await client.Table<Note<int>>(settings.Name).InsertAsync(new Note<int>());
        await client.Table<Ticket>(settings.Name).UpsertAsync(new Ticket(0, "c"));
        Assert.Equal((5, "x"), (await settings.CountAsync(), (await settings.GetAsync(0))!.Text));
    }

    [Theory, InlineData("id", "1"), InlineData("code", "A")]
    public async Task A_type_with_a_marked_key_and_an_id_should_use_the_one_that_its_table_has(string attribute, string key)
    {
        var name = "parts_by_" + attribute;
        await node.Remote.RunAsync(new { operation = "create_table", table = name, primary_key = attribute });
        var parts = node.Noting([]).Table<Part>(name);
        Assert.Equal([key], (await parts.InsertAsync(new Part("1", "A", 1))).Written);
        Assert.True(await parts.UpdateAsync(key, patch => patch.Add(part => part.Stock, 1)));
        Assert.Equal(new Part("1", "A", 2), await (await node.Remote.EnsureTableAsync<Part>(name)).GetAsync(key));
    }

    [Fact]
    public async Task A_role_that_may_not_make_an_index_should_get_its_table_and_a_notice()
    {
        var name = (await node.NewTableAsync<Setting>(Way.InProcess)).Name;
        var rights = JsonElement.Parse($$"""
            {"data": {"tables": {"{{name}}": {"read": true, "insert": false, "update": false, "delete": false, "attribute_permissions": []} } } }
            """);
        await node.Remote.RunAsync(new { operation = "add_role", role = name, permission = rights });
        await node.Remote.RunAsync(new { operation = "add_user", role = name, username = name, password = SecuredNode.Password, active = true });
        List<string> notices = [];
        using var client = new HarperClient(
            new HarperClientOptions { Urls = [ClientNode.Url], Username = name, Password = SecuredNode.Password, OnNotice = notices.Add });
        Assert.Empty(await (await client.EnsureTableAsync<Ticket>(name)).Where(ticket => ticket.Text == "x").ToListAsync());
        Assert.StartsWith($"HARPER002: 'text' of data.{name} stays without an index.", Assert.Single(notices));
    }

    private sealed record Setting(int Id, string Text);

    private sealed record Ticket([property: DatabaseGenerated(DatabaseGeneratedOption.Identity)] int Id, [Indexed] string Text);

    private sealed record Part(string Id, [property: Key] string Code, int Stock);

    private sealed class Note<TKey> where TKey : struct
    {
        public TKey Id { get; set; }

        public string Text { get; set; } = "";
    }
}
