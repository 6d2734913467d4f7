using System.Text.Json;
using Microsoft.IdentityModel.Tokens;

namespace Harper.Host.Security.SignIn;

/// <summary>The keys that a provider has published at one moment, as far as they can prove a signature.</summary>
internal sealed class KeySet
{
    private const int MostKeys = 100, LeastRsaBits = 2048;

    /// <exception cref="Exception">The text is no set of keys. An empty set is one, and withdraws all keys.</exception>
    public KeySet(string json)
    {
        Json = json;
        if (JsonElement.Parse(json) is not { ValueKind: JsonValueKind.Object } set || !set.TryGetProperty("keys", out var list)
            || list.ValueKind != JsonValueKind.Array || list.GetArrayLength() > MostKeys)
            throw new InvalidDataException($"its jwks_uri has no list of up to {MostKeys} keys");
        foreach (var key in new JsonWebKeySet(json).Keys.Where(Verifies)) ByContent[string.Join(' ', key.Kid, key.Alg, key.N, key.E, key.X, key.Y)] = key;
    }

    public string Json { get; }

    /// <summary>A provider may give a new key an old id, so only the whole content tells whether a key is still there.</summary>
    public Dictionary<string, JsonWebKey> ByContent { get; } = [];

    public IEnumerable<KeyValuePair<string, JsonWebKey>> For(string? id, string algorithm) => ByContent.Where(
        one => (id is null || one.Value.Kid == id) && (string.IsNullOrEmpty(one.Value.Alg) || one.Value.Alg == algorithm));

    private static bool Verifies(JsonWebKey key) =>
        key is { Use: null or "" or "sig" } and ({ Kty: "EC" } or { Kty: "RSA", N.Length: >= LeastRsaBits / 6 })
        && (key.KeyOps.Count == 0 || key.KeyOps.Contains("verify"));
}
