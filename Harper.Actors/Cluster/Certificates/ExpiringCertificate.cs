using Harper.Core.Certificates;

namespace Harper.Actors.Certificates;

/// <summary>A certificate that the operator has provided for clients, and must replace because the node cannot renew it.</summary>
/// <param name="Text">For the alarm and the log.</param>
internal sealed record ExpiringCertificate(bool HasExpired, string Text)
{
    public static IEnumerable<ExpiringCertificate> In(CertificateSnapshot snapshot, CertificateSettings settings, DateTimeOffset now)
    {
        foreach (var stored in snapshot.All)
        {
            var isProvided = stored.Row.IsSelfSigned is not true && !stored.Row.IsAuthority;
            if (!isProvided || !RenewalPolicy.IsOverdue(stored.Facts, now)) continue;

            // A certificate that a newer one has superseded needs no attention.
            var served = (
                from use in settings.ClientUses.Where(stored.Row.IsMeantFor)
                from serverName in CertificateChoice.HostsOf(stored.Candidate).Prepend<string?>(null)
                where ReferenceEquals(snapshot.Shown(use, serverName, DateTimeOffset.MinValue), stored)
                select (Use: use, ServerName: serverName)).ToList();
            if (served.Count == 0) continue;

            var hasExpired = now > stored.Facts.ValidTo;
            var fallback = snapshot.Shown(served[0].Use, served[0].ServerName, hasExpired ? now : stored.Facts.ValidTo.AddSeconds(1));
            var ports = string.Join(", ", served.Select(listener => listener.Use).Distinct());
            var source = snapshot.Sources.GetValueOrDefault(stored.Facts.Fingerprint);
            yield return new ExpiringCertificate(hasExpired, Describe(stored, source, hasExpired, ports, fallback));
        }
    }

    private static string Describe(StoredCertificate stored, ConfiguredCertificate? source, bool hasExpired, string ports, StoredCertificate? fallback)
    {
        var (origin, remedy) = source switch
        {
            { Certificate: { } file } when !ConfiguredCertificate.IsPem(file) =>
                (file, "Replace that file and its private key. The node reloads them within seconds."),
            not null => ($"{source.Key}.certificate", "Replace it and its private key in the configuration, and run 'harper restart'."),
            null => ("stored on this node", "Replace it with 'harper add_certificate', or remove it with 'harper remove_certificate'."),
        };
        var (named, end) = ($"{stored.Row.Name} ({origin})", CertificateText.Date(stored.Facts.ValidTo));
        var instead = fallback is null
            ? "the expired certificate, and reject it"
            : $"the certificate {fallback.Row.Name} from the issuer \"{fallback.Facts.Issuer}\" instead, which they may not trust";
        return hasExpired
            ? $"The certificate that this node shows to its clients has expired: {named} was valid until {end}. Clients ({ports}) now get {instead}. {remedy}"
            : $"The certificate that this node shows to its clients expires soon: {named} is valid until {end}. Clients ({ports}) then get {instead}. {remedy}";
    }
}
