using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;
using Harper.Core.Certificates;

namespace Harper.Actors.Certificates;

/// <summary>A certificate that the other end of a secure socket showed, and the result of checking it.</summary>
/// <param name="Chain">The certificate itself, then the others that came with it in the handshake.</param>
public sealed record ShownCertificate(CertificateClaim Claim, CertificateRole Role, ImmutableArray<X509Certificate2> Chain)
{
    public X509Certificate2 Leaf => Chain[0];

    /// <summary>The certificate that signed the leaf; null when the chain is not trusted.</summary>
    public X509Certificate2? Issuer { get; init; }
}

/// <summary>
/// Asks whether a certificate was revoked by its authority (CRL, OCSP). Called when the chain and the rules are in order, before the other end is trusted, on
/// accepted and on dialled sockets. The lists of revoked serial numbers in node records and routes are separate, and always apply.
/// </summary>
public interface ICertificateRevocationCheck
{
    /// <summary>Why the certificate is refused, or null. Must answer within its own deadline and never throw for what a peer or a responder did.</summary>
    ValueTask<string?> CheckAsync(ShownCertificate shown, CancellationToken cancellation);
}

/// <summary>Asks no authority.</summary>
public sealed class NoRevocationCheck : ICertificateRevocationCheck
{
    public static readonly NoRevocationCheck Instance = new();

    public ValueTask<string?> CheckAsync(ShownCertificate shown, CancellationToken cancellation) => new((string?)null);
}
