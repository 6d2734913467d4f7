namespace Harper.Core.Certificates;

/// <summary>Decides when a certificate is renewed by itself. That is early enough for the node that must sign the new one to be away for long.</summary>
public static class RenewalPolicy
{
    private static readonly TimeSpan LongestLead = TimeSpan.FromDays(30);

    /// <summary>The start of the last third of the certificate's life, but at most thirty days before its end.</summary>
    public static DateTimeOffset DueAt(CertificateFacts certificate)
    {
        var lead = (certificate.ValidTo - certificate.ValidFrom) / 3;
        return certificate.ValidTo - (lead < LongestLead ? lead : LongestLead);
    }

    public static bool IsDue(CertificateFacts certificate, DateTimeOffset now) => now >= DueAt(certificate);

    /// <summary>Half of the time for a renewal has passed. Tools such as certbot only begin when it is due, so an earlier alarm would be a false one.</summary>
    internal static bool IsOverdue(CertificateFacts certificate, DateTimeOffset now) =>
        now >= certificate.ValidTo - ((certificate.ValidTo - DueAt(certificate)) / 2);
}
