using System.Buffers.Text;
using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.Membership;

/// <summary>All that a new node needs to join: whom to call, how to know it, and the secret that lets it in.</summary>
/// <param name="Fingerprint">SHA-256 of the authority of the member's certificate, in hexadecimal; null: a public authority signed it, or it has no
/// TLS.</param>
/// <param name="Secret">In hexadecimal.</param>
internal sealed record JoinToken(Uri Url, string? Fingerprint, string Secret)
{
    public const string Field = "join_token";
    public const int SecretBytes = 16;
    public const string Unreadable = "this is no whole join token. 'harper token' on a member of the cluster gives one, which begins with " + Prefix;

    private const string Prefix = "hjt1.", Scheme = "Join ";
    private const int FingerprintBytes = 32;

    public string Authorization => Scheme + Secret;

    /// <summary>The secret stands last, so that a token that was cut is recognised by its length.</summary>
    public string Text => Prefix + string.Join(
        '.', Base64Url.EncodeToString(Encoding.UTF8.GetBytes(PeerAddress.Write(Url))), Packed(Fingerprint ?? ""), Packed(Secret));

    /// <summary>The secret in an Authorization header; null: it holds other credentials.</summary>
    public static string? SecretIn(string? header) => header?.StartsWith(Scheme, StringComparison.Ordinal) == true ? header[Scheme.Length..] : null;

    /// <exception cref="OperationError">400: the text is no token. The message does not repeat it.</exception>
    public static JoinToken Parse(string text) => TryParse(text) ?? throw OperationError.Bad($"'{Field}': {Unreadable}");

    public static JoinToken? TryParse(string text)
    {
        text = text.Trim();
        if (!text.StartsWith(Prefix, StringComparison.Ordinal) || text[Prefix.Length..].Split('.') is not { Length: 3 } parts) return null;
        if (!Array.TrueForAll(parts, part => Base64Url.IsValid(part))) return null;
        var bytes = Array.ConvertAll(parts, part => Base64Url.DecodeFromChars(part));
        if (bytes[1].Length is not (0 or FingerprintBytes) || bytes[2].Length != SecretBytes) return null;
        if (!PeerAddress.TryParseUrl(Encoding.UTF8.GetString(bytes[0]), out var url, out _) || (url.Scheme != "wss" && bytes[1].Length > 0)) return null;
        return new JoinToken(url, bytes[1].Length == 0 ? null : Convert.ToHexString(bytes[1]), Convert.ToHexString(bytes[2]));
    }

    /// <summary>Leaves the secret out.</summary>
    public override string ToString() => $"a join token of {PeerAddress.Write(Url)}";

    private static string Packed(string hexadecimal) => Base64Url.EncodeToString(Convert.FromHexString(hexadecimal));
}
