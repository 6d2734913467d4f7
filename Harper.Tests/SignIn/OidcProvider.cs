using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.SignIn;

/// <summary>A real provider of OpenID Connect. It knows the customers alice and bob, of the organizations a and b, and the administrator root.</summary>
internal sealed class OidcProvider(string issuer, Process process) : IAsyncDisposable
{
    public const string Audience = "urn:harper";

    private readonly HttpClient _client = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero });

    public string Issuer => issuer;

    /// <summary>The environment of a node that takes its tokens. The node also needs a role <c>customer</c>.</summary>
    public (string Key, string Value)[] Settings =>
    [
        ("AUTHENTICATION_OIDC_ISSUER", issuer), ("AUTHENTICATION_OIDC_AUDIENCE", Audience), ("AUTHENTICATION_OIDC_CLIENTID", "browser"),
        ("AUTHENTICATION_OIDC_ROLES", """[{"value": "admin", "role": "super_user"}, {"value": "customer", "role": "customer"}]"""),
    ];

    public static async Task<OidcProvider> StartAsync(string address)
    {
        var (script, issuer) = (Path.Combine(Repository.Root, "Harper.Tests", "SignIn", "Provider", "provider.mjs"), $"http://{address}:9400");
        var process = Processes.Start(new ProcessStartInfo("node", [script, Processes.InstallationOf("SignIn/Provider"), issuer])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
        var errors = process.StandardError.ReadToEndAsync();
        while (await process.StandardOutput.ReadLineAsync().WaitAsync(Wait.Deadline) is var line and not "listening")
            if (line is null) Assert.Fail($"The provider ended while it started: {await errors}");
        return new OidcProvider(issuer, process);
    }

    /// <param name="claims">Replaces claims of the token, even its issuer.</param>
    public Task<string> TokenAsync(string sub, object? claims = null, int seconds = 3600) => AskAsync("token", new { sub, claims, seconds });

    /// <summary>Signs with a new key from now on, and returns its id.</summary>
    public Task<string> RotateAsync(bool withdraw, string alg = "RS256") => AskAsync("rotate", new { withdraw, alg });

    /// <summary>How long the tokens hold that browsers get.</summary>
    public Task SetTokenLifeAsync(int seconds) => AskAsync("set", new { seconds });

    /// <summary>A provider that is away cuts the connections of nodes and browsers.</summary>
    public Task SetAwayAsync(bool isAway) => AskAsync("set", new { isAway });

    public async Task<int> KeyFetchesAsync() => JsonElement.Parse(await AskAsync("set", new { })).GetProperty("keyFetches").GetInt32();

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private async Task<string> AskAsync(string handle, object question)
    {
        using var answer = await _client.PostAsJsonAsync($"{issuer}/spec/{handle}", question);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return text;
    }
}
