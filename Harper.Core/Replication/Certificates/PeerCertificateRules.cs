namespace Harper.Core.Certificates;

/// <summary>Whether a node shows its certificate as a client or as a server.</summary>
public enum CertificateRole { Client, Server }

/// <summary>
/// What a peer's certificate must fulfil besides being signed by a trusted authority. No setting makes a weak or misplaced certificate acceptable: the rules
/// hold for every authority, including public ones.
/// </summary>
public static class PeerCertificateRules
{
    public const int MinRsaBits = 2048;
    public const int MinEcBits = 256;

    /// <summary>The most certificates that a chain may have, both ends included.</summary>
    public const int MaxChainLength = 6;

    /// <summary>The most bytes that a chain may have. An honest chain has a few kilobytes.</summary>
    public const int MaxChainBytes = 32 * 1024;

    private const string ClientUsage = "1.3.6.1.5.5.7.3.2";
    private const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    private const string AnyUsage = "2.5.29.37.0";

    /// <summary>What is wrong with the certificate; null when nothing is.</summary>
    public static string? ProblemOf(CertificateFacts certificate, CertificateRole role, DateTimeOffset now)
    {
        if (now < certificate.ValidFrom) return $"certificate is not yet valid (from {CertificateText.Date(certificate.ValidFrom)}; are the clocks of both nodes right?)";
        if (now > certificate.ValidTo) return $"certificate has expired ({CertificateText.Date(certificate.ValidTo)})";
        if (certificate.IsAuthority) return "certificate is one of an authority, not of a node";
        if (WeaknessOf(certificate) is { } weak) return weak;
        var wanted = role == CertificateRole.Client ? ClientUsage : ServerUsage;
        if (certificate.Usages is { } usages && !usages.Contains(wanted) && !usages.Contains(AnyUsage))
            return $"certificate is not meant for {(role == CertificateRole.Client ? "clients" : "servers")} (extended key usage)";
        return null;
    }

    /// <summary>
    /// Why a certificate is too weak; null when it is not. This check holds for every certificate of a chain except its root, because no check relies on the
    /// root's signature.
    /// </summary>
    public static string? WeaknessOf(CertificateFacts certificate)
    {
        if (certificate.HasWeakSignature) return "certificate is signed with a broken digest (SHA-1 or MD5)";
        return certificate.KeyAlgorithm switch
        {
            "RSA" when certificate.KeyBits < MinRsaBits => $"certificate has a weak key (RSA {certificate.KeyBits}, at least {MinRsaBits} is needed)",
            "EC" when certificate.KeyBits < MinEcBits => $"certificate has a weak key (EC {certificate.KeyBits}, at least {MinEcBits} is needed)",
            "RSA" or "EC" => null,
            "1.3.101.112" => "certificate has a key of the kind Ed25519, which is not supported (RSA and EC are)",
            "1.3.101.113" => "certificate has a key of the kind Ed448, which is not supported (RSA and EC are)",
            var other => $"certificate has a key of an unknown kind ({other})",
        };
    }
}
