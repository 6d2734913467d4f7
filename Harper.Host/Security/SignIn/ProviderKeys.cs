using System.Net;
using System.Text;
using System.Text.Json;
using Harper.Actors.Outside;
using Harper.Actors.SignIn;
using Harper.Core.Outside;
using Harper.Host.Configuration;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Harper.Host.Security.SignIn;

/// <summary>
/// Fetches the keys of the provider, and keeps the last ones in a file for a start without it. All who want new keys share one fetch, and there is a pause
/// after each, so that strangers cannot make this node flood the provider. Safe for any thread.
/// </summary>
/// <param name="keysUrl">Null: the issuer says where its keys are.</param>
/// <param name="elsewhere">Where the keys may lie, if not on a host that the configuration names.</param>
internal sealed partial class ProviderKeys(string issuer, string? keysUrl, string file, OutboundPolicy elsewhere, ILogger log, CancellationToken stopping)
    : IProviderKeys
{
    private const int MaxBytes = 512 << 10;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5), Pause = TimeSpan.FromSeconds(1);
    private static readonly OutboundPolicy Anywhere = new([new IPNetwork(IPAddress.Any, 0), new IPNetwork(IPAddress.IPv6Any, 0)], "");
    private static readonly OutboundPolicy PrivateOnly = new([], "authentication.oidc.keysUrl") { IsPrivateOnly = true };

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _resting = Task.CompletedTask;
    private TaskCompletionSource? _next;

    /// <summary>Ends with the first fetch. Stored keys count only after it, since they may have been withdrawn while the node was down.</summary>
    public Task Tried => _tried.Task;

    /// <summary>Null: this node has never had any.</summary>
    public KeySet? Current { get; private set; }

    public string? Problem { get; private set; }

    /// <summary>Why the file has other keys than the memory; null: it has the same.</summary>
    public string? StoreProblem { get; private set; }

    /// <summary>When the provider last answered, in milliseconds since 1970; 0: not since the start.</summary>
    public long FetchedAt { get; private set; }

    /// <summary>The origins that a page calls while it signs in.</summary>
    public string Origins { get; private set; } = OriginOf(issuer);

    /// <summary>The scopes that the provider lists. Empty: it lists none, or was not asked.</summary>
    public IReadOnlyList<string> Scopes { get; private set; } = [];

    public IReadOnlyList<string> Ids => [.. Current?.ByContent.Values.Select(key => key.Kid ?? "") ?? []];

    public Task FetchAsync()
    {
        lock (_lock)
        {
            if (_next is null) _resting = RunAsync(_resting, _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            return _next.Task;
        }
    }

    private async Task RunAsync(Task before, TaskCompletionSource fetched)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock) _next = null;
        try
        {
            await TakeKeysAsync().ConfigureAwait(false);
            (Problem, FetchedAt) = (null, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        }
        catch (Exception failure)
        {
            if (Problem is null && !stopping.IsCancellationRequested) LogCutOff(issuer, failure.Message);
            Problem = failure.Message;
            if (!Tried.IsCompleted) Restore();
        }
        finally
        {
            _tried.TrySetResult();
            fetched.SetResult();
        }

        await Task.Delay(Pause, stopping).ConfigureAwait(false);
    }

    private async Task TakeKeysAsync()
    {
        var provider = keysUrl is null ? await DiscoverAsync().ConfigureAwait(false) : new OpenIdConnectConfiguration { JwksUri = keysUrl };
        var json = await GetAsync(provider.JwksUri!).ConfigureAwait(false);
        if (json != Current?.Json) Current = new KeySet(json);
        string?[] called = [issuer, provider.TokenEndpoint, provider.RevocationEndpoint];
        Origins = string.Join(' ', called.OfType<string>().Where(OidcConfig.IsSafe).Select(OriginOf).Distinct());
        Scopes = [.. provider.ScopesSupported];
        Store(new Stored(issuer, json, Origins, Scopes));
    }

    private async Task<OpenIdConnectConfiguration> DiscoverAsync()
    {
        var provider = new OpenIdConnectConfiguration(await GetAsync($"{issuer.TrimEnd('/')}/.well-known/openid-configuration").ConfigureAwait(false));
        if (provider.Issuer != issuer) throw new InvalidDataException($"it calls itself '{provider.Issuer}': authentication.oidc.issuer must be just that");
        return OidcConfig.IsSafe(provider.JwksUri ?? "") ? provider : throw new InvalidDataException("its jwks_uri is no https: URL");
    }

    private async Task<string> GetAsync(string url)
    {
        using var fetch = new GuardedFetch();
        using var body = new MemoryStream();
        var named = OidcConfig.IsSafe(keysUrl ?? issuer) ? Anywhere : PrivateOnly;
        var request = new FetchRequest(url, new Uri(url).Host == new Uri(keysUrl ?? issuer).Host ? named : elsewhere)
        {
            MaxBytes = MaxBytes,
            Timeout = Deadline,
            Headers = [new("Accept", "application/json, application/jwk-set+json"), new("Cache-Control", "no-cache"), new("User-Agent", "harper")],
        };
        return await fetch.GetAsync(request, body, stopping).ConfigureAwait(false) is { } problem
            ? throw new IOException(problem) : Encoding.UTF8.GetString(body.ToArray());
    }

    private void Store(Stored now)
    {
        try
        {
            var text = JsonSerializer.Serialize(now);
            if (!File.Exists(file) || File.ReadAllText(file) != text)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(file)!);

                // On a full disk no keys are better than withdrawn ones.
                File.Delete(file);
                PrivateFiles.Write(file, text);
            }

            StoreProblem = null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            StoreProblem = failure.Message;
        }
    }

    private void Restore()
    {
        try
        {
            if (File.Exists(file) && JsonSerializer.Deserialize<Stored>(File.ReadAllText(file)) is { } stored && stored.Issuer == issuer)
                (Current, Origins, Scopes) = (new KeySet(stored.Keys), stored.Origins, stored.Scopes ?? []);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            StoreProblem = $"{file} cannot be read: {failure.Message}";
        }
    }

    private static string OriginOf(string url) => new Uri(url) is var place && place.HostNameType == UriHostNameType.Dns
        ? $"{place.Scheme}://{place.IdnHost}:{place.Port}" : place.GetLeftPart(UriPartial.Authority);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The keys of the provider {Issuer} cannot be fetched: {Problem}")]
    private partial void LogCutOff(string issuer, string problem);

    private sealed record Stored(string Issuer, string Keys, string Origins, IReadOnlyList<string>? Scopes);
}
