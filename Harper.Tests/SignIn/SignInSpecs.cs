using System.Buffers.Text;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Mqtt;
using Harper.Tests.Support;
using MQTTnet.Protocol;
using Xunit;

namespace Harper.Tests.SignIn;

/// <summary>Tokens of a real provider, and keys of programs, on two nodes.</summary>
[StartsProcesses]
public sealed class SignInSpecs(SignInCluster cluster) : IClassFixture<SignInCluster>
{
    private const string Invalid = "401 invalid token";

    private LocalNode A => cluster.Nodes[0];

    private LocalNode B => cluster.Nodes[1];

    private OidcProvider Provider => cluster.Provider;

    [Fact]
    public async Task A_token_should_hold_on_every_node_with_its_role_and_its_own_claims()
    {
        var (ofA, ofC) = (await Provider.TokenAsync("alice"), await Provider.TokenAsync("alice", new { org = "c" }));
        foreach (var (node, token, org) in new[] { (A, ofA, "a"), (A, ofC, "c"), (A, ofA, "a"), (B, ofC, "c") })
        {
            OpenRoads.AssertShown(await cluster.AskAsync(node, token, "9926/Parcel/p"));
            OpenRoads.AssertShown(await cluster.AskAsync(node, token, "9926/graphql", new { query = "{ Parcel { note } }" }));
            OpenRoads.AssertShown(await cluster.RunAsync(node, token, new { operation = "sql", sql = "SELECT * FROM data.Parcel" }));
            Assert.Equal($$"""200 {"seen":"alice,customer,{{org}},{{org}},p,"}""", await cluster.AskAsync(node, token, "9926/Mine/p"));
            Assert.StartsWith("403", await cluster.RunAsync(node, token, new { operation = "sign_in_status" }));
        }

        Assert.Equal(1, (await A.CallAsync(new { operation = "list_users" })).GetArrayLength());
        foreach (var port in new[] { 9925, 9926 })
            Assert.Contains("\"clientId\":\"browser\"", await cluster.AskAsync(A, null, $"{port}/.well-known/harper-sign-in"));
    }

    [Fact]
    public async Task A_rule_by_row_should_hold_for_known_tokens_at_once_and_go_by_the_claims_of_each()
    {
        var (sees, blind) = (await Provider.TokenAsync("alice", new { org = "fragile" }), await Provider.TokenAsync("alice"));
        OpenRoads.AssertShown(await cluster.AskAsync(A, blind, "9926/Parcel/p"));
        var ruled = JsonObject.Create(SignInCluster.Permission)!;
        ruled["data"]!["tables"]!["Parcel"]!["rows"] = new JsonObject { ["read"] = "note = $claims.org AND $user = 'alice'" };
        await A.CallAsync(new { operation = "alter_role", id = "customer", permission = ruled });
        List<bool> shown = [];
        foreach (var place in new[] { "9926/Parcel/p", "9926/Mine/p" })
            foreach (var token in new[] { blind, sees, blind }) shown.Add((await cluster.AskAsync(A, token, place))[0] == '2');
        await A.CallAsync(new { operation = "alter_role", id = "customer", permission = SignInCluster.Permission });
        Assert.Equal([false, true, false, false, true, false], shown);
    }

    [Fact]
    public async Task Jobs_and_calls_for_all_nodes_should_run_for_the_person_who_gets_no_token_of_the_node()
    {
        var (alice, bob, root) = (await Provider.TokenAsync("alice"), await Provider.TokenAsync("bob"), await Provider.TokenAsync("root"));
        var started = await cluster.RunAsync(A, alice, new { operation = "csv_data_load", table = "Depot", data = "id\nloaded" });
        var job = new { operation = "get_job", id = JsonElement.Parse(started[4..]).GetProperty("job_id") };
        await Wait.UntilAsync(async () => (await cluster.RunAsync(A, alice, job)).Contains("COMPLETE"), "the job ends");
        Assert.DoesNotContain("COMPLETE", await cluster.RunAsync(A, bob, job));
        var log = new { operation = "read_audit_log", database = "data", table = "Depot" };
        await Wait.UntilAsync(async () => $"{await B.CallAsync(log)}".Contains("alice"), "it is logged");

        var status = JsonElement.Parse((await cluster.RunAsync(A, root, new { operation = "sign_in_status", replicated = true }))[4..]);
        Assert.Equal(Provider.Issuer, status.GetProperty("replicated")[0].GetProperty("issuer").GetString());
        Assert.StartsWith("403", await cluster.RunAsync(A, root, new { operation = "create_authentication_tokens" }));
    }

    [Theory, InlineData("time"), InlineData("signing key"), InlineData("role"), InlineData("namesake"), InlineData("API key")]
    [RaisesAlarm("authentication.oidc.roles names the role")]
    public async Task Every_road_should_take_a_token_and_end_with_it(string cause)
    {
        var token = cause == "API key" ? await KeyAsync("roads") : await Provider.TokenAsync("bob", new { exp = (long)(cluster.Clock.NowMs / 1000) + 200 });
        using var roads = new OpenRoads(cluster, A, token);
        await roads.OpenAsync();
        await (cause switch
        {
            "time" => PassAsync(200),
            "signing key" => Provider.RotateAsync(withdraw: true),
            "role" => A.CallAsync(new { operation = "drop_role", id = "customer" }),
            "namesake" => A.CallAsync(new { operation = "add_user", username = "bob", password = "x", role = "super_user", active = true }),
            _ => B.CallAsync(new { operation = "drop_api_key", name = "roads" }),
        });
        try
        {
            await roads.AssertEndedAsync();
            Assert.Equal(cause == "time" ? "401 token expired" : Invalid, await cluster.WhoAsync(A, token));
            Assert.Equal(cause == "role", (await AlarmsAsync(A)).Contains("which this node lacks"));
        }
        finally
        {
            if (cause == "role") await A.CallAsync(new { operation = "add_role", role = "customer", permission = SignInCluster.Permission });
            if (cause == "namesake") await A.CallAsync(new { operation = "drop_user", username = "bob" });
        }
    }

    [Fact]
    public async Task A_will_should_go_out_when_its_token_ends_and_a_password_may_look_like_a_token()
    {
        await A.CallAsync(new { operation = "add_user", username = "anybody", password = "eyJ.is.mine", role = "super_user", active = true });
        using var listener = await MqttProbe.ConnectAsync(A.Address, OpenRoads.Hello("eyJ.is.mine"));
        await listener.SubscribeAsync("Depot/will");
        var hello = OpenRoads.Hello(await Provider.TokenAsync("bob", new { exp = (long)(cluster.Clock.NowMs / 1000) + 100 }));
        (hello.WillFlag, hello.WillTopic, hello.WillMessage) = (true, "Depot/will", "gone"u8.ToArray());
        using var device = await MqttProbe.ConnectAsync(A.Address, hello);
        await PassAsync(100);
        Assert.Equal(["Depot/will gone"], await listener.HearAsync(1));
        using var late = await MqttProbe.ConnectAsync(A.Address, hello);
        Assert.Equal(MqttConnectReasonCode.BadUserNameOrPassword, late.Welcome.ReasonCode);
        await A.CallAsync(new { operation = "drop_user", username = "anybody" });
    }

    [Fact]
    public async Task A_doubtful_token_should_be_refused_and_only_an_operator_should_learn_why()
    {
        var key = await Provider.RotateAsync(withdraw: false);
        var (good, ofRoot) = ((await Provider.TokenAsync("alice")).Split('.'), (await Provider.TokenAsync("root")).Split('.')[1]);
        using var own = RSA.Create(2048);
        var jwk = new { kty = "RSA", e = "AQAB", n = Base64Url.EncodeToString(own.ExportParameters(false).Modulus) };
        (string Token, string Reason)[] cases =
        [
            (await Provider.TokenAsync("alice", new { iss = Provider.Issuer + "/" }), "its issuer"),
            (await Provider.TokenAsync("alice", new { aud = OidcProvider.Audience + "/" }), "its audience"),
            (await Provider.TokenAsync("alice", new { roles = "Admin" }), "has no role for"),
            (await Provider.TokenAsync("stranger"), "no claim 'roles'"),
            (await Provider.TokenAsync("admin", new { roles = "customer" }), "also the name of a user"),
            (await Provider.TokenAsync("key:billing", new { roles = "customer" }), "belong to API keys"),
            (await Provider.TokenAsync("alice", new { exp = "never" }), "no 'exp'"),
            (await Provider.TokenAsync("alice", new { nbf = (long)(cluster.Clock.NowMs / 1000) + 900 }), "not hold yet"),
            (await Provider.TokenAsync("alice", new { cnf = new { jkt = "x" } }), "'cnf'"),
            ($"{good[0]}.{ofRoot}.{good[2]}", "signature is wrong"),
            ($"{good[0]}.{ofRoot}.", "signature is wrong"),
            ($"{Part(new { alg = "none" })}.{ofRoot}.", "its algorithm"),
            (Signed(new { alg = "HS256", kid = key }), "its algorithm"),
            (Signed(new { alg = "PS256", kid = key }), "has no key"),
            (Signed(new { alg = "RS256", jwk }), "signature is wrong"),
            ($"{good[0]}.{Base64Url.EncodeToString("""{"iss":"\ud800"}"""u8)}.x", "neither"),
            ($"{good[0]}.{Part(new { sub = "alice" })}.x", "names no issuer"),
            ("opaque", "neither"), ("a.!.c", "neither"), ($"hk_none_{new string('0', 64)}", "no key of that name"),
        ];
        var seen = await Task.WhenAll(cases.Select(async one => (one.Reason, Told: await cluster.WhoAsync(B, one.Token), Why: await WhyAsync(B, one.Token))));
        Assert.All(seen, one => Assert.True(one.Told == Invalid && one.Why.Contains(one.Reason), $"{one}"));
        Assert.Contains("\"name\":\"stranger\"", $"{await B.CallAsync(new { operation = "sign_in_status" })}");
        await B.UntilLoggedAsync("User stranger was refused");
        Assert.DoesNotContain(good[2], B.Output);

        string Signed(object head) => $"{Part(head)}.{ofRoot}." + Base64Url.EncodeToString(
            own.SignData(Encoding.ASCII.GetBytes($"{Part(head)}.{ofRoot}"), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
    }

    [Fact]
    public async Task A_new_key_should_work_at_once_and_a_withdrawn_one_should_stop_without_flooding_the_provider()
    {
        var old = await Provider.TokenAsync("alice");
        foreach (var algorithm in new[] { "ES256", "PS256", "RS256" })
        {
            await Provider.RotateAsync(withdraw: false, algorithm);
            Assert.Equal(("bob", "alice"), (await cluster.WhoAsync(B, await Provider.TokenAsync("bob")), await cluster.WhoAsync(B, old)));
        }

        await Provider.RotateAsync(withdraw: true);
        await A.CallAsync(new { operation = "sign_in_status", refresh = true, replicated = true });
        var (watch, before) = (Stopwatch.StartNew(), await Provider.KeyFetchesAsync());
        Assert.Equal([Invalid], (await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => cluster.WhoAsync(B, old)))).Distinct());
        Assert.InRange(await Provider.KeyFetchesAsync() - before, 1, 2 * (watch.Elapsed.TotalSeconds + 2));
    }

    [Fact]
    [RaisesAlarm("The keys of the provider ... cannot be fetched")]
    public async Task A_node_should_start_without_its_provider_and_learn_of_keys_that_changed_while_it_was_down()
    {
        var (token, dropped) = (await Provider.TokenAsync("alice"), await KeyAsync("dropped"));
        Assert.Equal(("alice", "key:dropped"), (await cluster.WhoAsync(B, token), await cluster.WhoAsync(B, dropped)));
        await B.StopAsync();
        var added = await KeyAsync("added");
        var dropping = await HarperCommand.RunAsync(A.Root, "drop_api_key", "name=dropped");
        await Provider.SetAwayAsync(true);
        await Provider.RotateAsync(withdraw: true);
        await B.StartAgainAsync();
        var fresh = await Provider.TokenAsync("bob");
        var (known, unknown, alarms) = (await cluster.WhoAsync(B, token), await cluster.WhoAsync(B, fresh), await AlarmsAsync(B));
        await Provider.SetAwayAsync(false);
        Assert.Equal(("alice", "503"), (known, unknown[..3]));
        Assert.Contains("goes on with its last keys", alarms);
        Assert.Equal(("bob", Invalid), (await cluster.WhoAsync(B, fresh), await cluster.WhoAsync(B, token)));
        Assert.DoesNotContain("provider", await AlarmsAsync(B));

        await Wait.UntilAsync(async () => (await cluster.WhoAsync(B, added), await cluster.WhoAsync(B, dropped)) == ("key:added", Invalid), "keys arrive");
        await cluster.Nodes.UntilInStepAsync();
        await A.CallAsync(new { operation = "drop_api_key", name = "added" });
        Assert.True(dropping.Code != 0 && dropping.Output.Contains($"Not on {B.Address}"), $"{dropping}");
    }

    [Fact]
    public async Task A_key_should_hold_on_every_node_within_its_limits()
    {
        var making = new { operation = "create_api_key", name = "bill_ing", role = "customer", expires_in = 200, claims = new { org = "k" } };
        var key = $"{(await A.CallAsync(making)).GetProperty("key")}";
        Assert.Equal("""200 {"seen":"key:bill_ing,customer,k,k,p,"}""", await cluster.AskAsync(B, key, "9926/Mine/p"));
        Assert.Equal("key:bill_ing", $"{(await B.RunAsync(new { operation = "user_info" }, "admin", key)).Body.GetProperty("username")}");
        Assert.Equal(Invalid, await cluster.WhoAsync(B, key[..^64] + new string('0', 64)));
        Assert.StartsWith("403", await cluster.RunAsync(B, key, new { operation = "create_authentication_tokens" }));
        Assert.Equal(401, (await B.RunAsync(new { operation = "login", username = "key:bill_ing", password = key })).Status);
        Assert.Equal((409, 409), ((await B.RunAsync(making)).Status, (await B.RunAsync(new { operation = "drop_role", id = "customer" })).Status));
        Assert.Equal((400, 404), ((await B.RunAsync(making with { name = "a b" })).Status, (await B.RunAsync(making with { role = "none" })).Status));
        Assert.Equal(400, (await B.RunAsync(new { making.operation, name = "typo", making.role, expiresIn = 5 })).Status);

        await PassAsync(200);
        Assert.Equal("401 token expired", await cluster.WhoAsync(B, key));
        Assert.Matches(
            """^\[{"name":"bill_ing","role":"customer","active":false,"created":\d+,"expires":\d+,"claims":{"org":"k"}}]$""",
            $"{await B.CallAsync(new { operation = "list_api_keys" })}");
        await B.CallAsync(new { operation = "drop_api_key", making.name });

        var next = $"{(await B.CallAsync(making with { role = "super_user" })).GetProperty("key")}";
        Assert.Equal((Invalid, "key:bill_ing"), (await cluster.WhoAsync(A, key), await cluster.WhoAsync(A, next)));
        foreach (var administrator in new[] { next, await Provider.TokenAsync("root") })
            Assert.StartsWith("409", await cluster.RunAsync(A, administrator, new { operation = "drop_user", username = "admin" }));
        Assert.DoesNotContain("bill_ing", $"{await A.CallAsync(new { operation = "list_users" })}");
        await B.CallAsync(new { operation = "alter_user", username = "key:bill_ing", active = false });
        var paused = await cluster.WhoAsync(A, next);
        await B.CallAsync(new { operation = "drop_api_key", making.name });
        Assert.Equal(Invalid, paused);
    }

    private static string Part(object json) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(json));

    private static async Task<string> WhyAsync(TestNode node, string token) =>
        (await node.CallAsync(new { operation = "explain_token", token })).TryGetProperty("reason", out var reason) ? $"{reason}" : "accepted";

    private static async Task<string> AlarmsAsync(TestNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out var alarms) ? $"{alarms}" : "";

    private async Task<string> KeyAsync(string name) =>
        $"{(await A.CallAsync(new { operation = "create_api_key", name, role = "customer" })).GetProperty("key")}";

    private Task PassAsync(int seconds)
    {
        cluster.Clock.Move(TimeSpan.FromSeconds(seconds));
        return cluster.Nodes.UntilInStepAsync();
    }
}
