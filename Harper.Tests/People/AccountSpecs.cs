using System.Net.Http.Json;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.SignIn;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Host.Security;
using Harper.Host.Security.People;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.People.TeamCluster;

namespace Harper.Tests.People;

/// <summary>The names, roles and passwords of people.</summary>
[Collection(nameof(TeamCluster))]
public sealed class AccountSpecs(TeamCluster cluster)
{
    private const string Composed = "caf\u00e9 au lait", Decomposed = "cafe\u0301 au lait";

    private LocalNode A => cluster.Nodes[0];

    private LocalNode B => cluster.Nodes[1];

    [Fact]
    public async Task A_sign_up_should_leave_an_audit_line_without_the_password()
    {
        (await cluster.AskAsync(A, "sign-up", new { name = "audited", password = Password })).Expect(200);
        (await cluster.AskAsync(A, "sign-up", new { name = "audited", password = Password })).Expect(409);

        await Wait.UntilAsync(() => Lines().Count == 2, "the audit lines are written");
        Assert.EndsWith(""","api":"http","action":"sign_up","outcome":"success"}""", Lines()[0], StringComparison.Ordinal);
        Assert.EndsWith(""","action":"sign_up","outcome":"failed","code":"409"}""", Lines()[1], StringComparison.Ordinal);

        List<string> Lines() =>
            [.. File.ReadLines(Path.Combine(A.Root, "log", "hdb.log")).Where(line => line.Contains("{\"user\":\"@audited\"", StringComparison.Ordinal))];
    }

    [Fact]
    public async Task Email_addresses_and_accented_names_should_own_rows_on_every_node()
    {
        var longest = $"{new string('w', 64)}@{new string('x', 63)}.{new string('y', 63)}.{new string('z', 53)}.example";
        foreach (var (name, user) in new[] { ("Pia+work@Example.org", "@pia+work@example.org"), ("Zoe\u0308", "@zo\u00eb"), (longest, $"@{longest}") })
        {
            await cluster.SignUpAsync(name);
            var token = await cluster.SignInAsync(B, user.ToUpperInvariant());
            var path = $"/Task/named-{name.Length}";
            (await cluster.SendAsync(B, token, "PUT", path, JsonContent.Create(new { members = new[] { user } }))).Expect(204);
            await cluster.UntilAllAnswerAsync(200, token, path);
            (await cluster.AskAsync(A, "sign-up", new { name = user, password = Password })).Expect(409);
            foreach (var prefix in new[] { name, name[..4] })
            {
                var found = await A.CallAsync(new { operation = "list_people", prefix });
                Assert.Equal(user, Assert.Single(found.EnumerateArray()).GetProperty("name").GetString());
            }
        }
    }

    [Fact]
    public async Task An_assigned_role_should_apply_to_open_sessions_and_not_be_dropped_while_it_is_held()
    {
        var token = await cluster.SignUpAsync("rex");
        await cluster.UntilAllAnswerAsync(200, token, "/Task/");
        foreach (var node in cluster.Nodes.All)
            await node.CallAsync(new { operation = "add_role", role = "suspended", permission = new { super_user = false } });
        foreach (var (name, role, status) in new[] { ("rex", "super_user", 400), ("rex", "missing", 404), ("nobody", "suspended", 404) })
            Assert.Equal(status, (await A.RunAsync(new { operation = "set_person_role", name, role })).Status);

        await B.CallAsync(new { operation = "set_person_role", name = "Rex", role = "suspended" });
        await cluster.UntilAllAnswerAsync(403, token, "/Task/");
        Assert.Contains("\"role\":\"suspended\"", $"{await A.CallAsync(new { operation = "list_people", prefix = "rex" })}");
        Assert.Contains("""{"role":"suspended","people":1}""", $"{await A.CallAsync(new { operation = "count_people" })}");
        foreach (var id in new[] { "suspended", "person" })
            Assert.Contains("people have it", $"{await A.RunAsync(new { operation = "drop_role", id })}");

        await A.CallAsync(new { operation = "alter_role", id = "suspended", permission = new { super_user = true } });
        (await cluster.SendAsync(A, token, "GET", "/Task/")).Expect(401);
        await A.CallAsync(new { operation = "set_person_role", name = "rex", role = "person" });
        await cluster.UntilAllAnswerAsync(200, token, "/Task/");
        await B.CallAsync(new { operation = "drop_role", id = "suspended" });
    }

    [Fact]
    public async Task A_role_should_not_be_assigned_beside_a_peer_that_would_ignore_it()
    {
        await cluster.SignUpAsync("uma");
        var peer = new NodeName(B.Address);
        var current = new PeerAnnouncement(WireCapabilities.All, Guid.NewGuid(), Guid.NewGuid(), 1);
        void Announce(PeerAnnouncement what) => A.Running.Data!.Spread.Peers.Met(peer, new ControlFrame.PeerName(peer, DatabaseName.Data, [], null, what));
        try
        {
            // A new connection of the real peer replaces the announcement, hence the retry.
            await Wait.UntilAsync(async () =>
            {
                Announce(current with { Capabilities = current.Capabilities.Remove(WireCapabilities.PersonRoles) });
                var answer = await A.RunAsync(new { operation = "set_person_role", name = "uma", role = "person" });
                return $"{answer}".Contains($"upgrade {peer} first", StringComparison.Ordinal);
            }, "the role is refused");
        }
        finally
        {
            Announce(current);
        }
    }

    [Fact]
    public async Task A_new_installation_should_refuse_guessable_passwords_wherever_one_is_set()
    {
        const string Name = "quentin@example.org";
        var token = await cluster.SignUpAsync(Name);
        await cluster.UntilAllAnswerAsync(200, token, "/Task/");
        foreach (var password in new[] { "password", "Password1", "iloveyouiloveyou", "zzzzzzzzzzz", "9876543210", "Quentin2030!", Name })
        {
            (await cluster.AskAsync(B, "sign-up", new { name = Name, password })).Expect(400, "This password is too");
            (await cluster.AskAsync(B, "password", new { password = Password, newPassword = password }, token)).Expect(400, "This password is too");
            Assert.Equal(400, (await A.RunAsync(new { operation = "set_person_password", name = Name, password })).Status);
        }

        await A.CallAsync(new { operation = "set_person_password", name = Name, password = "quentin rows a green boat" });
    }

    [Fact, Slow]
    public async Task An_upgraded_installation_should_keep_its_rules_until_configured_and_its_passwords_afterwards()
    {
        await using var node = await new LocalNode($"{Loopback.TakePrefix()}.2", ("AUTHENTICATION_SIGNUP_ROLE", "guest")).StartAndWaitAsync();
        await node.CallAsync(new { operation = "add_role", role = "guest", permission = new { super_user = false } });
        Task<Reply> SignUpAsync(string name, string password) => cluster.AskAsync(node, "sign-up", new { name, password });
        (await SignUpAsync("ann", "password")).Expect(400, "too common");
        await Wait.UntilAsync(async () => (await SignUpAsync("ann", Password)).Status != 503, "the node decides");

        // Release 0.3.0 stored no default, and hashed a password as it was typed.
        await node.CallAsync(new { operation = "sql", sql = "DELETE FROM hdb_access.default_setting" });
        var records = new[] { new { id = "@ann", password = PasswordHasher.Hash(Decomposed) } };
        await node.CallAsync(new { operation = "update", database = "hdb_access", table = "person", records });
        var token = (await SignUpAsync("bob", "password")).Expect(200)["token"];

        await node.StopAsync();
        node.Start(
            "--AUTHENTICATION_SIGNUP_REFUSECOMMONPASSWORDS", "true", "--AUTHENTICATION_SIGNUP_MINPASSWORDLENGTH", "15",
            "--AUTHENTICATION_HASHFUNCTION", "argon2id");
        await node.WaitUntilAnsweringAsync();
        (await SignUpAsync("cay", "fourteen chars")).Expect(400, "15 to 1024");
        (await SignUpAsync("cay", "passwordpassword")).Expect(400, "too common");
        var database = new AccessDatabase(node.Databases);
        await Wait.UntilAsync(async () =>
        {
            await cluster.SignInAsync(node, "bob", "password");
            return PasswordHasher.AlgorithmOf(database.Find<Person>(AccessDatabase.Persons, "@bob")!.Password!) == "argon2id";
        }, "the password is rehashed");
        (await cluster.AskAsync(node, "find", new { name = "ann" }, token)).Expect(200);
        await cluster.SignInAsync(node, "ann", Composed);
        await cluster.SignInAsync(node, "ann", Decomposed);
        Assert.False(database.MayHaveContestedNames());
    }

    [Fact]
    public async Task A_password_should_match_in_any_Unicode_form()
    {
        var token = await cluster.SignUpAsync("sue");
        await A.CallAsync(new { operation = "set_person_password", name = "sue", password = Composed + Decomposed });
        await cluster.UntilAllAnswerAsync(401, token, "/Task/");

        await cluster.SignInAsync(B, "sue", Decomposed + Composed);
        (await cluster.AskAsync(B, "sign-in", new { name = "sue", password = "cafe au lait" + Composed })).Expect(401);
    }

    [Fact]
    public async Task Checking_a_session_should_not_read_the_sign_ups()
    {
        var token = await cluster.SignUpAsync("tom");
        var signUp = Assert.Single(new AccessDatabase(A.Databases).SignUpsOf("@tom"));
        Task<JsonElement> SetCreatedAsync(double created) =>
            A.CallAsync(new { operation = "update", database = "hdb_access", table = "sign_up", records = new[] { new { id = signUp.Id, created } } });

        // Whatever reads this row now takes the name for contested.
        await SetCreatedAsync(1);
        (await cluster.AskAsync(A, "sign-in", new { name = "tom", password = Password })).Expect(409);
        (await cluster.SendAsync(A, token, "GET", "/Task/")).Expect(200);
        await SetCreatedAsync(signUp.Created);
    }
}
