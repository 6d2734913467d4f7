using System.Net.Http.Json;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Core.SignIn;
using Harper.Tests.Components;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using MQTTnet.Protocol;
using Xunit;
using static Harper.Tests.People.TeamCluster;

namespace Harper.Tests.People;

/// <summary>People who sign up with a name and a password, as docs/guides/people.md describes it.</summary>
[Collection(nameof(TeamCluster))]
public sealed class PeopleSpecs(TeamCluster cluster)
{
    private const string Tasks = "/Task/";

    private LocalNode A => cluster.Nodes[0];

    private LocalNode B => cluster.Nodes[1];

    private LocalNode C => cluster.Nodes[2];

    [Fact]
    public async Task A_session_should_hold_on_every_node_at_once_and_give_only_the_rows_of_its_name()
    {
        var (ann, bob) = (await cluster.SignUpAtFirstNodeAsync("Ann"), await cluster.SignUpAtFirstNodeAsync("bob"));
        foreach (var node in cluster.Nodes.All) (await cluster.SendAsync(node, bob, "GET", Tasks)).Expect(200, "[]");
        var invited = (await cluster.AskAsync(B, "find", new { name = "BOB" }, ann))["user"];
        (await cluster.SendAsync(A, ann, "PUT", "/Task/tea", JsonContent.Create(new { members = new[] { "@ann", invited } }))).Expect(204);
        await cluster.UntilAllAnswerAsync(200, bob, "/Task/tea");

        // An operator has this name, and the person gets another user.
        var namesake = await cluster.SignUpAsync("admin");
        (await cluster.SendAsync(A, "admin", "PUT", "/Task/root", JsonContent.Create(new { members = (string[])["admin"] }))).Expect(204);
        (await cluster.SendAsync(A, namesake, "GET", Tasks)).Expect(200, "[]");
        (await cluster.AskAsync(B, "find", new { name = "nobody" }, ann)).Expect(200, "null");
        (await cluster.AskAsync(B, "find", new { name = "bob" })).Expect(401);
        (await cluster.SendAsync(A, null, "GET", "/.well-known/harper-sign-in")).Expect(200, "\"signUp\":true");
    }

    [Fact]
    [Slow]
    public async Task A_name_should_be_given_once_also_at_a_node_that_is_cut_off()
    {
        var old = await cluster.SignUpAsync("old");
        var racing = await Task.WhenAll(cluster.Nodes.All.Zip(["Eve", "eve", "@EVE"], (node, name) =>
            cluster.AskAsync(node, "sign-up", new { name, password = Password, details = new { code = "spring" } })));
        Assert.Equal([200, 409, 409], racing.Select(reply => reply.Status).Order());

        await cluster.UntilAllAnswerAsync(200, old, Tasks);
        cluster.Nodes.CutOff(B);
        string zoe;
        try
        {
            var alone = cluster.AskAsync(B, "sign-up", new { name = "zoe", password = "another password" });
            (await cluster.SendAsync(B, await cluster.SignInAsync(B, "old"), "GET", Tasks)).Expect(200);
            (await alone).Expect(503);
            zoe = await cluster.SignUpAtFirstNodeAsync("zoe");
            (await cluster.SendAsync(B, zoe, "GET", Tasks)).Expect(503, "has not received the session");
        }
        finally
        {
            cluster.Nodes.MendAll();
            await cluster.Nodes.UntilInStepAsync();
        }

        await cluster.UntilAllAnswerAsync(200, zoe, Tasks);
        (await cluster.AskAsync(B, "sign-in", new { name = "zoe", password = "another password" })).Expect(401);
        await Wait.UntilAsync(async () => (await B.RunAsync(new { operation = "drop_person", name = "old" })).Status is 200 or 404, "it decides again");
    }

    [Fact]
    public async Task A_new_password_should_end_the_other_sessions_and_a_sign_out_its_own()
    {
        var (kept, other) = (await cluster.SignUpAsync("cay"), await cluster.SignInAsync(B, "CAY"));
        (await cluster.AskAsync(C, "password", new { password = "not this one", newPassword = "the new password" }, kept)).Expect(403);
        await cluster.UntilAllAnswerAsync(200, other, Tasks);
        (await cluster.AskAsync(C, "password", new { password = Password, newPassword = "the new password" }, kept)).Expect(200);

        (await cluster.AskAsync(A, "sign-in", new { name = "cay", password = Password })).Expect(401);
        var third = await cluster.SignInAsync(B, "cay", "the new password");
        await cluster.UntilAllAnswerAsync(401, other, Tasks);
        await cluster.UntilAllAnswerAsync(200, kept, Tasks);
        (await cluster.AskAsync(B, "sign-out", new { }, kept)).Expect(200);
        await cluster.UntilAllAnswerAsync(401, kept, Tasks);
        await cluster.UntilAllAnswerAsync(200, third, Tasks);
    }

    [Fact]
    public async Task A_dropped_person_should_be_shut_out_and_keep_the_name()
    {
        var token = await cluster.SignUpAsync("dan");
        Assert.Contains("\"@dan\"", $"{await A.CallAsync(new { operation = "list_people", after = "dam", limit = 1 })}");
        await B.CallAsync(new { operation = "drop_person", name = "Dan" });

        await cluster.UntilAllAnswerAsync(401, token, Tasks);
        Assert.DoesNotContain("@dan", $"{await B.CallAsync(new { operation = "list_people" })}");
        (await cluster.AskAsync(A, "sign-in", new { name = "dan", password = Password })).Expect(401);
        (await cluster.AskAsync(A, "sign-up", new { name = "dan", password = Password })).Expect(409);
        Assert.Equal(404, (await A.RunAsync(new { operation = "set_person_password", name = "dan", password = Password })).Status);
    }

    [Fact]
    public async Task JavaScript_should_veto_a_sign_up_and_set_a_password()
    {
        var first = await cluster.SignUpAsync("fay");
        (await cluster.AskAsync(C, "sign-up", new { name = "gus", password = Password })).Expect(403, "@gus needs an invitation");
        (await cluster.AskAsync(C, "sign-up", new { name = "gus", password = Password, details = new { code = "spring" } })).Expect(200);

        (await cluster.SendAsync(B, null, "POST", "/Reset/", JsonContent.Create(new { name = "fay", password = "from the mail" }))).Expect(200);
        await cluster.UntilAllAnswerAsync(401, first, Tasks);
        await cluster.SignInAsync(A, "fay", "from the mail");
    }

    [Fact]
    [Slow]
    public async Task CSharp_should_veto_and_set_a_password_and_a_node_should_stay_shut_until_its_role_and_its_check_are_there()
    {
        await using var node = await new LocalNode(
            $"{Loopback.TakePrefix()}.2",
            ("AUTHENTICATION_SIGNUP_ROLE", "guest"), ("AUTHENTICATION_SIGNUP_CHECK", "Door"), ("AUTHENTICATION_SIGNUP_PERHOUR", "1")).StartAndWaitAsync();
        Task<Reply> SignUpAsync(string name) => cluster.AskAsync(node, "sign-up", new { name, password = Password });
        (await SignUpAsync("ann")).Expect(403, "lacks the role");
        await node.CallAsync(new { operation = "add_role", role = "guest", permission = new { super_user = false } });
        (await SignUpAsync("ann")).Expect(500, "no class answers");
        await node.CallAsync(Application.InCSharp("""
            using Harper.Client;
            public record Knock(string User);
            [Resource] public class Door { public bool Post(Knock knock) => knock.User != "@mallory"; }
            [Resource(AllowAnonymous = true, AsSuperUser = true)] public class Reset(HarperClient harper)
            {
                public Task Post(Knock knock) => harper.RunAsync(new { operation = "set_person_password", name = knock.User, password = "from the mail" });
            }
            """).Deployment("door"));

        (await SignUpAsync("mallory")).Expect(403, "refuses this sign-up");
        await Wait.UntilAsync(async () => (await SignUpAsync("ann")).Status != 503, "the node decides");
        (await SignUpAsync("bob")).Expect(429, "Too many people");
        (await cluster.SendAsync(node, null, "POST", "/Reset/", JsonContent.Create(new { user = "ann" }))).Expect(204);
        var token = await cluster.SignInAsync(node, "ann", "from the mail");
        (await cluster.AskAsync(node, "find", new { name = "ann" }, token)).Expect(200, "@ann");

        var ofCluster = await cluster.SignUpAsync("nel");
        Assert.Contains("Both clusters have people", $"{await node.RunAsync(LinkedNodes<LocalNode>.Introduction(A))}");
        await cluster.UntilAllAnswerAsync(200, ofCluster, Tasks);
        Assert.False(new OwnPeople(A.Databases, () => true).DifferFrom(new OwnPeople(B.Databases, () => true).First()));

        await node.CallAsync(new { operation = "alter_role", id = "guest", permission = new { super_user = true } });
        (await cluster.SendAsync(node, token, "GET", "/openapi")).Expect(401);
        (await SignUpAsync("cay")).Expect(403, "allows more than work on records");
    }

    [Fact]
    public async Task Wrong_passwords_should_meet_a_limit_that_spares_other_names_and_sessions()
    {
        var token = await cluster.SignUpAsync("hal");
        await cluster.SignUpAsync("ida");
        Task<Reply> GuessAsync(string password) => cluster.AskAsync(B, "sign-in", new { name = "hal", password });
        for (var guess = 0; guess < 10; guess++) Assert.DoesNotContain("WWW-Authenticate", (await GuessAsync($"guess {guess}")).Expect(401).Headers.Keys);

        Assert.Contains("Retry-After", (await GuessAsync(Password)).Expect(429).Headers.Keys);
        await cluster.SignInAsync(B, "ida");
        (await cluster.SendAsync(B, token, "GET", Tasks)).Expect(200);
    }

    [Fact]
    public async Task A_stranger_should_not_keep_out_a_device_that_has_signed_in_before()
    {
        Task<Reply> SignInAsync(TestNode node, string name, string password, string? device) =>
            cluster.AskAsync(node, "sign-in", new { name, password, device });
        var token = await cluster.SignUpAsync("ivy");
        await cluster.SignUpAsync("ike");
        var (known, ofOther) = ((await SignInAsync(A, "ivy", Password, null))["device"], (await SignInAsync(A, "ike", Password, null))["device"]);
        for (var guess = 0; guess < 10; guess++) (await SignInAsync(B, "ivy", "a guess", ofOther)).Expect(401);

        foreach (var device in new[] { null, ofOther, known[..^1], "" }) (await SignInAsync(B, "ivy", Password, device)).Expect(429);
        (await SignInAsync(B, "ivy", Password, known)).Expect(200);
        var renewed = (await cluster.AskAsync(B, "password", new { password = Password, newPassword = "the new password" }, token)).Expect(200)["device"];
        (await SignInAsync(B, "ivy", "the new password", known)).Expect(429);
        for (var guess = 0; guess < 10; guess++) (await SignInAsync(B, "ivy", "a guess", renewed)).Expect(401);
        (await SignInAsync(B, "ivy", "a guess", renewed)).Expect(429);
    }

    [Fact]
    public async Task Neither_an_operator_nor_code_should_free_a_name()
    {
        await cluster.SignUpAsync("liv");
        const string Access = "hdb_access", Delete = "DELETE FROM hdb_access.person WHERE id = '@liv'";
        object[] refused =
        [
            new { operation = "drop_database", database = Access, replicated = true },
            new { operation = "drop_table", database = Access, table = "person", replicated = true },
            new { operation = "drop_attribute", database = Access, table = "person", attribute = "password", replicated = true },
            new { operation = "delete_records_before", database = Access, table = "person", date = "2100-01-01" },
            new { operation = "delete", database = Access, table = "person", ids = (string[])["@liv"] },
            new { operation = "update", database = Access, table = "person", records = new[] { new { id = "@liv" } }, expiresAt = 4_000_000_000_000 },
            new { operation = "sql", sql = Delete },
            new Application { ["schema.graphql"] = """type person @table(database: "hdb_access", expiration: 1) { id: ID @primaryKey }""" }.Deployment("bad"),
        ];
        foreach (var operation in refused) Assert.Contains("use drop_person", $"{await A.RunAsync(operation)}");
        foreach (var sql in new[] { Delete, "" })
            (await cluster.SendAsync(A, "admin", "POST", "/Meddle/", JsonContent.Create(new { sql }))).Expect(403, "but not write to it");

        (await cluster.AskAsync(A, "sign-up", new { name = "liv", password = Password })).Expect(409);
    }

    [Fact]
    public async Task A_token_should_give_a_client_of_MQTT_the_rows_of_its_person_until_the_sign_out()
    {
        var token = await cluster.SignUpAsync("una");
        foreach (var (team, member) in new[] { ("m/1", "@other"), ("m/2", "@una") })
            (await cluster.SendAsync(A, "admin", "PUT", $"/Team/{team}", JsonContent.Create(new { members = new[] { member } }))).Expect(204);
        var hello = MqttProbe.Hello(user: "anybody");
        hello.Password = System.Text.Encoding.UTF8.GetBytes(token);
        using var device = await MqttProbe.ConnectAsync(A.Address, hello);
        Assert.Equal(MqttReason.NotAuthorized, await device.PublishAsync(MqttProbe.Message("Team/m/1", """{"members":["@una"]}""", retain: true)));
        await device.SubscribeAsync("Team/m/#");
        Assert.Equal("Team/m/2", (await device.HearAsync()).Topic);

        (await cluster.AskAsync(A, "sign-out", new { }, token)).Expect(200);
        Assert.Equal(MqttReason.NotAuthorized, await device.EndAsync());
        using var late = await MqttProbe.ConnectAsync(A.Address, hello);
        Assert.Equal(MqttConnectReasonCode.BadUserNameOrPassword, late.Welcome.ReasonCode);
    }

    [Fact]
    public async Task No_answer_should_show_a_hash_and_no_role_should_reach_the_people()
    {
        await cluster.SignUpAsync("joe");
        object[] reads =
        [
            new { operation = "sql", sql = "SELECT * FROM hdb_access.person" },
            new { operation = "search_by_id", database = "hdb_access", table = "person", ids = (string[])["@joe"], get_attributes = (string[])["*"] },
            new { operation = "search_by_value", database = "hdb_access", table = "person", attribute = "id", value = "*" },
        ];
        await A.CallAsync(new { operation = "add_role", role = "builder", permission = new { structure_user = true } });
        await A.CallAsync(new { operation = "add_user", username = "builder", password = SecuredNode.Password, role = "builder", active = true });
        foreach (var read in reads)
        {
            var shown = $"{await A.CallAsync(read)}";
            Assert.Contains("@joe", shown);
            Assert.DoesNotContain("pbkdf2", shown);
            Assert.NotEqual(200, (await A.RunAsync(read, "builder")).Status);
        }

        Assert.Equal(403, (await A.RunAsync(new { operation = "read_audit_log", database = "hdb_access", table = "person" })).Status);
        Assert.Equal(403, (await A.RunAsync(new { operation = "drop_database", database = "hdb_access", replicated = true }, "builder")).Status);
    }

    [Fact]
    public async Task Bad_input_and_forms_of_other_sites_should_be_refused()
    {
        (await cluster.AskAsync(A, "sign-up", new { name = "kim", password = "short" })).Expect(400, "8 to 1024");
        (await cluster.AskAsync(A, "sign-up", new { name = 7, password = Password })).Expect(400, "'name' must be a text");
        (await cluster.AskAsync(A, "sign-up", new { name = "kim", password = new string('x', 20_000) })).Expect(413);
        using var form = new StringContent(JsonSerializer.Serialize(new { name = "kim", password = Password }));
        (await cluster.SendAsync(A, null, "POST", "/.well-known/harper-people/sign-up", form)).Expect(400, "application/json");

        var token = await cluster.SignUpAsync("kim");
        (await cluster.SendAsync(A, $"hp_{new string('0', 64)}{token[67..]}", "GET", Tasks)).Expect(401);
    }

    [Theory]
    [InlineData("Ann", "@ann"), InlineData(" @A.n-n_1 ", "@a.n-n_1")]
    [InlineData("\u212Aim", "@kim"), InlineData("\u0430nn", null), InlineData("key:ann", null), InlineData("@@ann", null)]
    [InlineData("a", null), InlineData("ann/bob", null), InlineData("", null)]
    [InlineData("jose\u0301", "@jos\u00e9"), InlineData("ZOË", "@zoë"), InlineData("ΝΊΚΟΣ", "@νίκος"), InlineData("İpek", "@ipek")]
    [InlineData("Иван", "@иван"), InlineData("山田たろう", "@山田たろう"), InlineData("अनिल", "@अनिल")]
    [InlineData("an\u200Dn", null), InlineData("an\u202En", null), InlineData("\u0251nn", null), InlineData("ａｎｎ", null), InlineData("an n", null)]
    [InlineData("Ann+x@Example.com", "@ann+x@example.com"), InlineData("@o'neil@example.com", "@o'neil@example.com")]
    [InlineData("ann@example", null), InlineData("ann@example..com", null), InlineData("a@b@example.com", null), InlineData("ann@ex\u0430mple.com", null)]
    public void A_name_should_have_one_spelling(string name, string? user) => Assert.Equal(user, PersonName.UserOf(name));

    [Theory]
    [InlineData("""{"operations": ["read_only", "insert"]}""", true), InlineData("""{"operations": ["add_node"]}""", false)]
    [InlineData("""{"structure_user": ["data"]}""", false), InlineData("""{"cluster_user": true}""", false)]
    public void People_should_get_only_a_role_that_works_on_records(string permission, bool isFit) =>
        Assert.Equal(isFit, Person.MayHave(RolePermissionReader.Read(JsonElement.Parse(permission))));

    [Fact]
    public void A_limit_should_allow_its_burst_and_then_one_attempt_for_each_interval()
    {
        var limit = new RateLimit(burst: 2, intervalMs: 1000, counters: 1);
        Assert.Equal([0, 0, 1000, 400, 0, 1000], ((double[])[0, 0, 0, 600, 1000, 1000]).Select(now => limit.Take("ann", now)));
        limit.GiveBack("ann");
        Assert.Equal(0, limit.Take("ann", 1000));
    }
}
