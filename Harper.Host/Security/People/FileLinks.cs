using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Harper.Actors.Callers;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Callers;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Core.Time;
using Harper.Core.Transactions;

namespace Harper.Host.Security.People;

/// <summary>
/// Makes and opens links to files. A link says who has asked for which content, and until when. It is encrypted, because it holds that caller's claims and
/// shows in logs. Its key replicates, so that every node can open it (ADR 33).
/// </summary>
internal sealed class FileLinks(Authentication authentication, SessionTokens tokens, IClock clock) : IFileLinks
{
    private const int IdBytes = 8, NonceBytes = 12, MacBytes = 16, KeyBytes = 32, HeadBytes = IdBytes + NonceBytes + MacBytes;

    /// <summary>Servers and proxies take a first line of 8 KiB.</summary>
    private const int LongestSignature = 6000;

    private static readonly JsonSerializerOptions Short = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    private readonly RecentLinks _recent = new();

    private AccessDatabase Database => authentication.Passes.People.Database;

    public async Task<(string Signature, long Ends)> SignAsync(
        DataSession reader, FileAddress address, string tag, TimeSpan life, CancellationToken cancellation)
    {
        var (caller, key) = (reader.Caller, await KeyAsync(cancellation).ConfigureAwait(false));
        var ends = Math.Min((long)(clock.NowMs + life.TotalMilliseconds), caller.Pass?.Ends?.ToUnixTimeMilliseconds() ?? long.MaxValue);
        var seen = tokens.Issue(null, tokens.ScopeOf(address.Database, address.Table));
        var link = new Link(tag, ends, caller.User, caller is { User: null, SuperUser: true }, caller.Pass?.Session)
        {
            Claims = caller.Pass is { Session: null } ? caller.Claims ?? JsonElement.Parse("{}") : null,
            Seen = (reader.Seen is { } reads ? tokens.With(seen, reads) : seen).Text,
        };
        var subject = JsonSerializer.SerializeToUtf8Bytes(link with { Ends = 0, Seen = null }, Short);
        var request = $"{key.Id} {life} {Convert.ToBase64String(SHA256.HashData([.. subject, .. BytesOf(address)]))}";
        if (_recent.Find(request, ends, clock.NowMs) is { } recent) return recent;
        var signature = Seal(link, key, address);

        // In a large cluster the link rather does without waiting for the file.
        if (signature.Length > LongestSignature) signature = Seal(link with { Seen = null }, key, address);
        if (signature.Length > LongestSignature)
            throw OperationError.Bad("The claims of this token are too long for a link: fetch the file with the token");
        _recent.Add(request, signature, ends);
        return (signature, ends);
    }

    public async Task<OpenedLink> OpenAsync(string signature, FileAddress address, CancellationToken cancellation)
    {
        var bytes = Base64Url.IsValid(signature, out var length) && length > HeadBytes ? Base64Url.DecodeFromChars(signature) : throw Invalid();
        var id = Convert.ToHexStringLower(bytes, 0, IdBytes);

        // The first link of a cluster may be faster than its key.
        LinkKey? key = null;
        await Database.WaitUntilAsync(() => (key = Database.Find<LinkKey>(AccessDatabase.LinkKeys, id)) is not null || Database.IsAlone, cancellation)
            .ConfigureAwait(false);
        var link = (key is null ? null : Unseal(bytes, key, address)) ?? throw Invalid();
        if (clock.NowMs >= link.Ends) throw new OperationError(403, "This link has expired: ask for a new one");
        var caller = await CallerOfAsync(link, cancellation).ConfigureAwait(false)
            ?? throw new OperationError(403, "Whoever has asked for this link is not let in here any more");
        return new OpenedLink(caller, link.Tag, waiting => CatchUpAsync(link, address, waiting));
    }

    private static OperationError Invalid() => new OperationError(403, "This is no link to this file: ask for a new one");

    private static byte[] BytesOf(FileAddress address) =>
        JsonSerializer.SerializeToUtf8Bytes<string[]>([address.Database.Value, address.Table.Value, address.Id, address.Attribute]);

    private static string Seal(Link link, LinkKey key, FileAddress address)
    {
        var plain = JsonSerializer.SerializeToUtf8Bytes(link, Short);
        var bytes = new byte[HeadBytes + plain.Length];
        Convert.FromHexString(key.Id).CopyTo(bytes, 0);
        RandomNumberGenerator.Fill(bytes.AsSpan(IdBytes, NonceBytes));
        using var cipher = new AesGcm(key.Secret, MacBytes);
        cipher.Encrypt(bytes.AsSpan(IdBytes, NonceBytes), plain, bytes.AsSpan(HeadBytes), bytes.AsSpan(IdBytes + NonceBytes, MacBytes), BytesOf(address));
        return Base64Url.EncodeToString(bytes);
    }

    /// <summary>Null: it was altered, or made for another address.</summary>
    private static Link? Unseal(ReadOnlySpan<byte> bytes, LinkKey key, FileAddress address)
    {
        try
        {
            var plain = new byte[bytes.Length - HeadBytes];
            using var cipher = new AesGcm(key.Secret, MacBytes);
            cipher.Decrypt(bytes.Slice(IdBytes, NonceBytes), bytes[HeadBytes..], bytes.Slice(IdBytes + NonceBytes, MacBytes), plain, BytesOf(address));
            return JsonSerializer.Deserialize<Link>(plain, Short);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>Nodes that make their first links at once each add a key. All of them open links.</summary>
    private async Task<LinkKey> KeyAsync(CancellationToken cancellation)
    {
        if (Database.Scan<LinkKey>(AccessDatabase.LinkKeys).FirstOrDefault() is { } known) return known;
        var key = new LinkKey(RandomNumberGenerator.GetHexString(2 * IdBytes, lowercase: true), RandomNumberGenerator.GetBytes(KeyBytes));
        var row = AccessDatabase.JsonOf(key);
        await Database.WriteAsync(AccessDatabase.LinkKeys, (session, table) => session.Write(table, WriteMode.Put, null, row), cancellation)
            .ConfigureAwait(false);
        return key;
    }

    private async ValueTask<Caller?> CallerOfAsync(Link link, CancellationToken cancellation) => link switch
    {
        { User: null } => link.IsLocal ? Authentication.Local : Caller.Nobody,
        { Session: { } session } => await authentication.Passes.FindAgainAsync(session, cancellation).ConfigureAwait(false),
        { Claims: { } claims } => authentication.Passes.FindAgain(link.User, claims.GetRawText()),
        _ => authentication.Find(link.User),
    };

    private async Task<SessionReads?> CatchUpAsync(Link link, FileAddress address, CancellationToken cancellation)
    {
        if (link.Seen is null || SessionToken.Parse(Encoding.UTF8.GetBytes(link.Seen)) is not { } seen) return null;
        if (!tokens.IsMet(seen) && await tokens.WaitAsync(seen, cancellation).ConfigureAwait(false) is { } refusal) throw refusal;
        return tokens.ReadsOf(seen, tokens.ScopeOf(address.Database, address.Table));
    }

    private sealed record LinkKey(string Id, byte[] Secret);

    /// <param name="IsLocal">The caller was the super_user without a name.</param>
    private sealed record Link(string Tag, long Ends, string? User, bool IsLocal, SessionTicket? Session)
    {
        /// <summary>Those of a provider's token or of a key; null: the caller is a person or a stored user.</summary>
        public JsonElement? Claims { get; init; }

        /// <summary>What the caller's node had, as in <c>X-Harper-Session</c>.</summary>
        public string? Seen { get; init; }
    }
}
