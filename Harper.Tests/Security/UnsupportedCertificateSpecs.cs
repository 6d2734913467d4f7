using System.Text.Json;
using Harper.Tests.Installing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Security;

/// <summary>The platform's TLS client cannot show a key of the kind Ed25519, so OpenSSL makes the certificates and curl shows them.</summary>
public sealed class UnsupportedCertificateSpecs
{
    [Fact, StartsProcesses]
    public async Task A_client_certificate_that_does_not_count_should_be_named_in_the_answer_and_in_the_log()
    {
        using var folder = new TemporaryFolder();
        await Shell.RunAsync(folder.Path, """
            openssl req -x509 -newkey ed25519 -nodes -subj /CN=Clients -keyout ca.key -out ca.pem
            issue() {
              openssl req -x509 -newkey "${@:2}" -nodes -subj /CN=admin -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:false -keyout $1.key -out $1.pem
            }
            issue edwards ed25519
            issue usual ec -pkeyopt ec_paramgen_curve:P-256
            """);
        var address = Loopback.TakePrefix() + ".2";
        var own = new TestAuthority().Issue(address);
        var tls = new { certificate = own.Pem, privateKey = own.KeyPem };
        var config = new { tls, operationsApi = new { network = new { mtls = true, securePort = 9943 } }, http = new { mtls = true, securePort = 9944 } };
        await using var node = await SecuredNode.StartAsync(address, ("HARPER_CONFIG", JsonSerializer.Serialize(config)));
        var authority = JsonSerializer.Serialize(await File.ReadAllTextAsync(folder.Below("ca.pem"), TestContext.Current.CancellationToken));
        await node.DoAsync($$"""{"operation":"add_certificate","is_authority":true,"uses":["client_authentication"],"certificate":{{authority}}}""");
        Task<string> AskAsync(string name, string more = "") => Shell.RunAsync(folder.Path, $$"""
            curl -sk --noproxy '*' --cert {{name}}.pem --key {{name}}.key {{more}} https://{{address}}:9943/ -d '{"operation":"user_info"}'
            """);

        Assert.Contains("does not count: certificate has a key of the kind Ed25519", await AskAsync("edwards"), StringComparison.Ordinal);
        Assert.Contains("\"username\":\"admin\"", await AskAsync("edwards", $"-u 'admin:{SecuredNode.Password}'"), StringComparison.Ordinal);
        Assert.Contains("\"username\":\"admin\"", await AskAsync("usual"), StringComparison.Ordinal);
        await Wait.UntilAsync(async () => (await node.DoAsync("""{"operation":"read_log","filter":"Ed25519"}""")).AsArray().Count == 1, "the log says it once");

        // What is open to all is open to such a client too.
        await node.DoAsync(JsonSerializer.Serialize(new Components.Application
        {
            ["schema.graphql"] = "type Closed @table @export { id: ID @primaryKey }",
            ["resources.js"] = "export class Open extends Resource { allowRead() { return true; } get() { return 7; } }",
        }.Deployment("open")));
        Task<string> GetAsync(string path) =>
            Shell.RunAsync(folder.Path, $"curl -sk --noproxy '*' --cert edwards.pem --key edwards.key https://{address}:9944/{path}");
        Assert.Equal("7", (await GetAsync("Open")).Trim());
        Assert.Contains("does not count: certificate has a key of the kind Ed25519", await GetAsync("Closed/"), StringComparison.Ordinal);
    }
}
