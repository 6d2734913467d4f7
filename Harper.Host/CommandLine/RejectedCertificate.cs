using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Harper.Actors.Certificates.X509;
using Harper.Core.Certificates;

namespace Harper.Host.CommandLine;

/// <summary>Says why a command does not trust a node's certificate. The runtime only reports that a callback has rejected it.</summary>
internal static class RejectedCertificate
{
    public static string Explain(string host, X509Certificate? presented, X509Chain? chain, SslPolicyErrors problems)
    {
        if (presented is not X509Certificate2 certificate) return "it presented no certificate.";
        var facts = CertificateReader.FactsOf(certificate);
        List<string> reasons = [.. (chain?.ChainStatus ?? []).Select(status => ReasonFor(status, facts)).Distinct()];
        if (problems.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            reasons.Add($"It is not valid for {host}, so use one of its names in the target: {string.Join(", ", CertificateNames.Of(facts).Distinct())}.");
        reasons.Add("--insecure (rejectUnauthorized=false) skips certificate verification.");
        return $"its certificate {facts.MainName} was rejected. {string.Join(' ', reasons)}";
    }

    private static string ReasonFor(X509ChainStatus status, CertificateFacts facts)
    {
        var isUntrusted = status.Status is X509ChainStatusFlags.UntrustedRoot or X509ChainStatusFlags.PartialChain;
        if (isUntrusted && facts.Issuer.Contains(CertificateNames.AuthorityPrefix, StringComparison.Ordinal))
        {
            return "It is the node's internal certificate, whose CA this machine does not trust. "
                + "If you have configured another one, run 'harper status' on that node to see whether it has expired.";
        }

        if (isUntrusted) return $"This machine does not trust its issuer, \"{facts.Issuer}\". Add that CA to the trust store.";
        if (status.Status != X509ChainStatusFlags.NotTimeValid) return $"{status.StatusInformation.Trim().TrimEnd('.')}.";
        return $"It is valid from {CertificateText.Date(facts.ValidFrom)} until {CertificateText.Date(facts.ValidTo)}. "
            + "Either it or its CA has expired, or this machine's clock is wrong.";
    }
}
