using Harper.Actors.Certificates.X509;
using Harper.Actors.Membership;
using Harper.Core.Certificates;
using Harper.Core.Membership;

namespace Harper.Actors.Certificates;

/// <summary>Lets another node sign a certificate of this node again: its issuer if that can be reached, otherwise any node that can sign.</summary>
/// <returns>The certificate and the authority that signed it, as PEM; null when no node could sign.</returns>
public delegate Task<(string Certificate, string Authority)?> SignElsewhere(string csr, string? issuer, CancellationToken cancellation);

/// <summary>What the actors of certificates work with, put together once.</summary>
internal sealed class CertificateParts
{
    public required CertificateSettings Settings { get; init; }

    public required IKeyFiles Keys { get; init; }

    public required CertificateView View { get; init; }

    public required MembershipView Membership { get; init; }

    public required LiveCertificates Live { get; init; }

    public required PublicRoots? PublicRoots { get; init; }

    public required Func<DateTimeOffset> Now { get; init; }

    public SignElsewhere? SignElsewhere { get; set; }

    /// <summary>
    /// Writes the authority of this node's certificate into this node's record, so that all nodes learn by gossip to trust it. Peers see that certificate on
    /// the sockets that they dial and on those that they accept.
    /// </summary>
    public void PublishOwnAuthority(CertificateSnapshot snapshot)
    {
        var authority = snapshot.OwnAuthority(Now());
        Membership.SetAuthority(authority is null ? null : new NodeAuthority(CertificateReader.ToPem(authority.Certificate), authority.Facts));
    }
}
