namespace Harper.Core.Certificates;

/// <summary>A certificate that this node may show: its row, its contents, and whether this node has its key.</summary>
public sealed record CertificateCandidate(CertificateRow Row, CertificateFacts Facts, bool HasKey)
{
    public bool CanBeShown(DateTimeOffset now) => HasKey && !Row.IsAuthority && now <= Facts.ValidTo;
}

/// <summary>Chooses the certificate that a listener shows (R-SEC-13, R-CFG-27).</summary>
public static class CertificateChoice
{
    /// <summary>
    /// Chooses by server name, first exactly and then by wildcard. Without a match it takes the best certificate: first one usable for the listener's purpose,
    /// then one signed by another authority, then one made for this very purpose, then one that names this host. Null when there is no certificate.
    /// </summary>
    /// <param name="serverName">The name that the client asked for (SNI); null when it named none.</param>
    /// <param name="use">The purpose of the listener.</param>
    public static CertificateCandidate? For(
        IReadOnlyList<CertificateCandidate> all, string use, string? serverName, string self, DateTimeOffset now)
    {
        // Other nodes take the name in the certificate for the node's name, so they are never shown one that was given for another purpose. Clients get the
        // best there is.
        var usable = all.Where(candidate => candidate.CanBeShown(now) && (use != CertificateRow.ReplicationUse || candidate.Row.IsMeantFor(use))).ToList();
        if (serverName is { Length: > 0 })
        {
            var named = Best(usable.Where(candidate => HostsOf(candidate).Contains(serverName, StringComparer.OrdinalIgnoreCase)), use, self)
                ?? Best(usable.Where(candidate => HostsOf(candidate).Any(host => CertificateNames.Matches(host, serverName))), use, self);
            if (named is not null) return named;
        }
        return Best(usable, use, self);
    }

    /// <summary>Higher is better. The first part that differs decides.</summary>
    private static (bool Usable, bool SignedByOther, bool MadeForThis, bool NamesHost, DateTimeOffset ValidTo) RankOf(CertificateCandidate candidate, string use, string self) => (
        candidate.Row.IsMeantFor(use),
        candidate.Row.IsSelfSigned is not true && !candidate.Facts.IsSelfIssued,
        candidate.Row.HasUse(use),
        CertificateNames.IsFor(candidate.Facts, self),
        candidate.Facts.ValidTo);

    private static CertificateCandidate? Best(IEnumerable<CertificateCandidate> candidates, string use, string self) =>
        candidates.MaxBy(candidate => RankOf(candidate, use, self));

    internal static IEnumerable<string> HostsOf(CertificateCandidate candidate) =>
        candidate.Row.Hosts is { IsEmpty: false } hosts ? hosts : CertificateNames.Of(candidate.Facts);
}
