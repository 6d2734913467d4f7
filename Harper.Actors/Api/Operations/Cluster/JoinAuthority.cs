using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Harper.Actors.Certificates.X509;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Cluster;

/// <summary>Fetches the authority that a fingerprint names. TLS does not send it, and a join token has no room for it.</summary>
internal static class JoinAuthority
{
    public const string Path = "/authority";

    private const int MaxBytes = 32 * 1024;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(15);

    /// <summary>Null: the call names none.</summary>
    public static string? FingerprintIn(JsonElement body, NodeChange change) =>
        !body.TryGetProperty("authority_fingerprint", out var given) || given.ValueKind == JsonValueKind.Null ? null
        : given.ToString() is { Length: 64 } text && text.All(char.IsAsciiHexDigit) && change is { IsSecure: true, VerifiesTls: true } ? text.ToUpperInvariant()
        : throw OperationError.Bad("'authority_fingerprint' must be 64 hexadecimal digits, and needs a wss:// address and 'verify_tls' left on");

    /// <returns>Null: there is no fingerprint.</returns>
    /// <exception cref="OperationError">The member cannot be reached, or has another authority.</exception>
    public static async Task<X509Certificate2?> FetchAsync(Uri url, string? fingerprint, CancellationToken cancellation)
    {
        if (fingerprint is null) return null;
        var member = PeerAddress.Write(url);
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
#pragma warning disable CA5359 // This connection carries no secret, and what comes over it counts only if it has the fingerprint.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
        handler.SslOptions.CertificateChainPolicy = ChainVerdict.PolicyOf([]);
        using var http = new HttpClient(handler) { Timeout = Deadline, MaxResponseContentBufferSize = MaxBytes };
        try
        {
            var asked = new UriBuilder("https", NumberedNodes.Resolve(url.Host), url.Port, Path).Uri;
            using var answer = await http.GetAsync(asked, cancellation).ConfigureAwait(false);
            if (answer.StatusCode == HttpStatusCode.ServiceUnavailable) throw new OperationError(503, $"{member} is starting; try again in a moment");
            var authority = CertificateReader.Read(await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false));
            return authority?.GetCertHashString(HashAlgorithmName.SHA256) == fingerprint ? authority : throw OperationError.Bad(
                $"{member} does not have the authority that the token names, so it was told nothing. Another node answers there, or its certificates "
                + "have changed since: 'harper token' gives a new one");
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException)
        {
            throw new OperationError(500, $"{member} cannot be reached: {failure.GetBaseException().Message}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new OperationError(504, $"{member} did not answer within {Deadline.TotalSeconds} s");
        }
    }
}
