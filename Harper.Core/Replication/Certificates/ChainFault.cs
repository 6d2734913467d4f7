namespace Harper.Core.Certificates;

/// <summary>Why a chain does not end at a trusted authority. The texts are those of the original's TLS library, which its clients know.</summary>
public static class ChainFault
{
    public const string SelfSignedInChain = "self-signed certificate in certificate chain";
    public const string SelfSigned = "self-signed certificate";
    public const string UnknownIssuer = "unable to get local issuer certificate";

    /// <param name="chainLength">How many certificates were found, including the leaf.</param>
    /// <param name="endsAtSelfSigned">The last certificate that was found is signed by itself.</param>
    public static string Untrusted(CertificateFacts leaf, int chainLength, bool endsAtSelfSigned)
    {
        if (leaf.IsSelfIssued) return SelfSigned;
        if (endsAtSelfSigned && chainLength > 1) return SelfSignedInChain;
        // A node does not send the certificate of its own authority along, but the authority's name tells that it is self-signed.
        return leaf.Issuer.StartsWith("CN=" + CertificateNames.AuthorityPrefix, StringComparison.Ordinal)
            || leaf.Issuer.StartsWith("CN=Harper-Certificate-Authority-", StringComparison.Ordinal) ? SelfSignedInChain : UnknownIssuer;
    }

    public static string WrongHost(CertificateFacts leaf, string host) =>
        $"Hostname/IP does not match certificate's altnames: {host} is not one of {string.Join(", ", CertificateNames.Of(leaf).Take(5))}";
}
