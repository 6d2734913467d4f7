using System.Net;

namespace Harper.Core.Certificates;

/// <summary>The certificate that a peer showed when a secure socket was opened, and the result of checking it.</summary>
/// <param name="Problem">Why the certificate is not believed. Null: it ends at a trusted authority and fulfils the rules.</param>
/// <param name="EndsAtPublicRoot">It is trusted only because of the public authorities (<c>replication.enableRootCAs</c>).</param>
public sealed record CertificateClaim(CertificateFacts Certificate, string? Problem, bool EndsAtPublicRoot = false)
{
    /// <summary>
    /// The certificate's authority revoked it, or did not confirm that it is still valid. Its chain is good then, so a thief may be using it.
    /// </summary>
    public bool IsTakenBack { get; init; }
}

/// <summary>How a peer connected: from which address, with or without TLS, and with which certificate.</summary>
/// <param name="IsSecure">The socket uses TLS. Then the address does not identify the peer (R-IP-06).</param>
public sealed record PeerClaim(IPAddress Source, bool IsSecure, CertificateClaim? Certificate)
{
    public static PeerClaim Plain(IPAddress source) => new(source, false, null);
}
