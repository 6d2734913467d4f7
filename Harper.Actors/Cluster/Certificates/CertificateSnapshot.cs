using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Harper.Actors.Certificates.X509;
using Harper.Actors.Platforms;
using Harper.Core.Certificates;

namespace Harper.Actors.Certificates;

/// <summary>
/// Everything that TLS needs, as of one moment. It never changes: a handshake uses one snapshot to its end, and a change of certificates makes a new one
/// (R-SEC-14).
/// </summary>
public sealed class CertificateSnapshot
{
    private readonly ConcurrentDictionary<string, SslStreamCertificateContext> _contexts = new();
    private readonly ImmutableArray<CertificateCandidate> _candidates;
    private readonly string _self;

    internal CertificateSnapshot(string self, ImmutableArray<StoredCertificate> all, ImmutableArray<KnownAuthority> authorities, PublicRoots? publicRoots)
    {
        _self = self;
        All = all;
        Authorities = authorities;
        PublicRoots = publicRoots;
        _candidates = [.. all.Select(stored => stored.Candidate)];
    }

    public ImmutableArray<StoredCertificate> All { get; }

    /// <summary>The authorities that are trusted for replication: those of the table and those that the node records name.</summary>
    public ImmutableArray<KnownAuthority> Authorities { get; }

    /// <summary>
    /// The trusted authorities in the form that TLS takes. A renewed authority keeps its name and key, so there may be several of one name. Then those that
    /// have expired are left out, since a chain might otherwise be built to one of them.
    /// </summary>
    internal X509Certificate2Collection TrustedAt(DateTimeOffset now)
    {
        var valid = Authorities.Where(authority => authority.Facts.ValidTo >= now).ToList();
        var over = Authorities.Where(authority => authority.Facts.ValidTo < now && !valid.Exists(other => other.Facts.Subject == authority.Facts.Subject));
        return [.. valid.Concat(over).Select(authority => authority.Certificate)];
    }

    /// <summary>
    /// The authorities that are trusted for HTTP clients with certificates: those that the operator named for it, by <c>tls.certificateAuthority</c> or with
    /// the listener among the <c>uses</c> of <c>add_certificate</c>. Authorities that other nodes brought along do not count, nor the one that signs nodes: a
    /// member must not make itself a user.
    /// </summary>
    /// <param name="use">The listener: <c>operations</c> or <c>https</c>.</param>
    internal X509Certificate2Collection TrustedForClients(string use) =>
        [.. All.Where(stored => stored.Row.IsAuthority && (stored.Row.HasUse(use) || stored.Row.HasUse(CertificateRow.ClientsUse)
            || stored.Row is { IsSelfSigned: false, Uses: null or [] })).Select(stored => stored.Certificate)];

    internal PublicRoots? PublicRoots { get; }

    /// <summary>The entry of <c>tls</c> that each configured certificate came from, by fingerprint.</summary>
    internal IReadOnlyDictionary<string, ConfiguredCertificate> Sources { get; init; } = ImmutableDictionary<string, ConfiguredCertificate>.Empty;

    /// <summary>An expired certificate is presented if there is no other, so that the other end reports the real cause.</summary>
    internal StoredCertificate? Presented(string use, string? serverName, DateTimeOffset now) =>
        Shown(use, serverName, now) ?? Shown(use, serverName, DateTimeOffset.MinValue);

    /// <summary>A self-signed certificate does not make up for an expired one, because the peers need not trust it.</summary>
    internal IEnumerable<string> Alarms(DateTimeOffset now)
    {
        if (Shown(CertificateRow.ReplicationUse, null, now) is { Row.IsSelfSigned: not true }) yield break;
        var preferred = CertificateChoice.For(_candidates, CertificateRow.ReplicationUse, null, _self, DateTimeOffset.MinValue);
        if (preferred is null || preferred.CanBeShown(now)) yield break;
        yield return "The certificate that this node shows to its peers has expired: "
            + $"{preferred.Row.Name} was valid until {CertificateText.Date(preferred.Facts.ValidTo)}. Renew or remove it";
    }

    /// <summary>The certificate that a listener shows to a client that asked for a name, or that this node shows as a client.</summary>
    public StoredCertificate? Shown(string use, string? serverName, DateTimeOffset now)
    {
        var chosen = CertificateChoice.For(_candidates, use, serverName, _self, now);
        return chosen is null ? null : All.First(stored => ReferenceEquals(stored.Candidate, chosen));
    }

    /// <summary>
    /// The authority of the certificate that this node shows to its peers; null when a public authority signed it and that authority was not given.
    /// </summary>
    public KnownAuthority? OwnAuthority(DateTimeOffset now)
    {
        if (Shown(CertificateRow.ReplicationUse, null, now) is not { } own) return null;
        var issuer = own.Certificate.IssuerName.RawData;
        var named = Authorities.Where(authority => authority.Certificate.SubjectName.RawData.AsSpan().SequenceEqual(issuer))
            .OrderByDescending(authority => authority.Facts.ValidTo).ToList();
        return named.Find(authority => Signed(authority, own.Certificate)) ?? named.FirstOrDefault();
    }

    internal SslStreamCertificateContext ContextOf(StoredCertificate stored) => _contexts.GetOrAdd(
        stored.Facts.Fingerprint,
        static (_, arguments) => SslStreamCertificateContext.Create(
            Platform.Current.ForTls(arguments.stored.Certificate),
            [.. CertificateReader.ReadAll(arguments.stored.Row.Pem).Skip(1), .. arguments.Authorities.Select(authority => authority.Certificate)], offline: true),
        (stored, Authorities));

    private static bool Signed(KnownAuthority authority, X509Certificate2 certificate)
    {
        using var chain = new X509Chain { ChainPolicy = ChainVerdict.PolicyOf([authority.Certificate]) };
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate);
    }
}
