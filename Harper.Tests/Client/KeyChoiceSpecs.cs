using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Text.Json;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>A key that a program has chosen is kept, one that it has not set is generated, and a table that it has is used as it is.</summary>
[Collection(nameof(ClientNode))]
[Slow]
public sealed class KeyChoiceSpecs(ClientNode node)
{
    [Theory, InlineData(Way.Network), InlineData(Way.InProcess)]
    public async Task Every_write_should_replace_a_key_that_was_never_set(Way way)
    {
        await WriteAsync<int>();
        await WriteAsync<long>();
        await WriteAsync<Guid>();

        async Task WriteAsync<TKey>() where TKey : struct
        {
            var (client, notes) = (node.By(way), await node.NewTableAsync<Note<TKey>>(way));
            var all = Enumerable.Range(0, 9).Select(number => new Note<TKey> { Text = $"{number}" }).ToArray();
            await notes.UpsertAsync(all[0]);
            await notes.UpsertAsync(all[1]);
            await notes.UpsertAsync([all[0], all[2]]);
            await notes.UpsertAsync(all[3..5]);
            await notes.InsertAsync(all[5]);
            await client.BeginTransaction().Upsert(notes, all[6]).Upsert(notes, all[7]).CommitAsync();
            await client.TransactAsync(transaction => Task.FromResult(transaction.Upsert(notes, all[8])));

            Assert.Equal(all.Length, await notes.CountAsync());
            Assert.Null(await notes.GetAsync(default(TKey)));
            foreach (var note in all) Assert.Equal(note.Text, (await notes.GetAsync(note.Id))!.Text);
        }
    }

    [Fact]
    public async Task An_upsert_should_keep_a_zero_that_the_table_has_and_say_so()
    {
        await UpsertAsync<int>();
        await UpsertAsync<long>();
        await UpsertAsync<Guid>();

        async Task UpsertAsync<TKey>() where TKey : struct
        {
            var (zero, notices) = (default(TKey), new List<string>());
            var (client, chosen) = (node.Noting(notices), await node.NewTableAsync<Chosen<TKey>>(Way.InProcess));
            await chosen.UpsertAsync(new Chosen<TKey> { Text = "a" });
            await chosen.UpsertAsync(new Chosen<TKey> { Text = "b" });

            var notes = client.Table<Note<TKey>>(chosen.Name);
            var note = (await notes.GetAsync(zero))!;
            note.Text += "c";
            await notes.UpsertAsync(note);
            await notes.ModifyAsync(zero, read => new Note<TKey> { Text = read.Text + "d" });
            var seen = (await notes.GetVersionedAsync(zero))!;
            Assert.True(await notes.TryUpsertAsync(new Note<TKey> { Text = seen.Record.Text + "e" }, seen.Version));
            Assert.Equal((1, "bcde"), (await notes.CountAsync(), (await notes.GetAsync(zero))!.Text));

            // A transaction writes the record as it was when it was added.
            var transaction = client.BeginTransaction().Upsert(notes, note);
            note.Text = "later";
            await transaction.CommitAsync();
            Assert.Equal((1, "bc", zero), (await notes.CountAsync(), (await notes.GetAsync(zero))!.Text, note.Id));
            Assert.Equal(4, notices.Count);
            Assert.All(notices, notice => Assert.StartsWith($"HARPER005: data.{chosen.Name} has a record with the key '{zero}'", notice));
        }
    }

    [Fact]
    public async Task An_upsert_should_keep_a_zero_that_a_constructor_was_given_and_replace_its_default()
    {
        var settings = await node.NewTableAsync<Setting>(Way.InProcess);
        var drafts = node.By(Way.InProcess).Table<Draft>(settings.Name);
        await drafts.UpsertAsync(new Draft("a"));
        await drafts.UpsertAsync(new Draft("b"));
        await settings.UpsertAsync(new Setting(0, "x"));
        await settings.UpsertAsync(new Setting(0, "y"));
        Assert.Equal((3, "y"), (await settings.CountAsync(), (await settings.GetAsync(0))!.Text));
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

    private sealed record Draft(string Text, int Id = 0);

    private sealed record Ticket([property: DatabaseGenerated(DatabaseGeneratedOption.Identity)] int Id, [Indexed] string Text);

    private sealed record Part(string Id, [property: Key] string Code, int Stock);

    private sealed class Chosen<TKey> where TKey : struct
    {
        [DatabaseGenerated(DatabaseGeneratedOption.None)]
        public TKey Id { get; set; }

        public string Text { get; set; } = "";
    }

    private sealed class Note<TKey> where TKey : struct
    {
        public TKey Id { get; set; }

        public string Text { get; set; } = "";
    }
}
