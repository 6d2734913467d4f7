using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.SignIn;

/// <summary>
/// What a node keeps of a program's key. It stands in the place of the password's hash in an account named <c>key:NAME</c>, so it travels and is backed up
/// as users are (ADR 27). A key has 256 random bits, so a quick hash protects it.
/// </summary>
internal sealed partial record ApiKey(string Hash, DateTimeOffset? Ends, JsonElement? Claims)
{
    public const string UserPrefix = "key:";

    private const string Mark = "api-key$", Name = "[A-Za-z0-9._-]{1,64}";

    public string Stored =>
        Mark + new JsonObject { ["hash"] = Hash, ["ends"] = Ends?.ToUnixTimeMilliseconds(), ["claims"] = Claims?.GetRawText() }.ToJsonString();

    public static bool IsName(string name) => NameForm().IsMatch(name);

    public static string TextOf(string name, ReadOnlySpan<byte> secret) => $"hk_{name}_{Convert.ToHexStringLower(secret)}";

    /// <summary>The account that a key belongs to; null: the text is no key.</summary>
    public static string? UserOf(string text) =>
        text.StartsWith("hk_", StringComparison.Ordinal) && KeyForm().Match(text) is { Success: true } key ? UserPrefix + key.Groups[1].Value : null;

    public static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    public static bool IsStored(string passwordHash) => passwordHash.StartsWith(Mark, StringComparison.Ordinal);

    /// <summary>Null: it is no key, or one that was damaged by hand.</summary>
    public static ApiKey? Read(string stored)
    {
        try
        {
            if (!IsStored(stored)) return null;
            var json = JsonElement.Parse(stored.AsSpan(Mark.Length));
            return new(
                Text(json, "hash") ?? "", Find(json, "ends") is { } ends ? DateTimeOffset.FromUnixTimeMilliseconds(ends.GetInt64()) : null,
                Text(json, "claims") is { } claims ? JsonElement.Parse(claims) : null);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            return null;
        }
    }

    public bool Fits(string text) => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(Hash), Encoding.UTF8.GetBytes(HashOf(text)));

    [GeneratedRegex($@"^{Name}\z")]
    private static partial Regex NameForm();

    [GeneratedRegex("^hk_(" + Name + @")_[0-9a-f]{64}\z")]
    private static partial Regex KeyForm();
}
