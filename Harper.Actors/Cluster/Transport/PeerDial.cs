using System.Collections.Immutable;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Harper.Core.Identity;

namespace Harper.Actors.Transport;

/// <summary>Which peer to dial, and how.</summary>
/// <param name="LocalAddress">The address to dial from when this node's name is a loopback address, so that the peer sees the right source (R-IP-04). See
/// <see cref="LocalAddressOf"/>.</param>
/// <param name="Headers">Authorization, when credentials are used. Never logged.</param>
/// <param name="Deadline">How long connecting and upgrading may take together.</param>
public sealed record PeerDial(
    Uri Url, IPAddress? LocalAddress, ImmutableArray<KeyValuePair<string, string>> Headers, TimeSpan Deadline, PeerSocketSettings Settings)
{
    /// <summary>The node that should answer, when it is known. Over TLS its certificate must not be revoked.</summary>
    public NodeName? Peer { get; init; }

    /// <summary>False: over TLS the certificate of the other end is not checked. Only for the first contact of an introduction (R-XGN-02).</summary>
    public bool VerifiesTls { get; init; } = true;

    /// <summary>
    /// Whether this node shows its certificate over TLS. It does not when it sends credentials: a certificate that the other end does not trust would only be
    /// in the way.
    /// </summary>
    public bool ShowsCertificate { get; init; } = true;

    /// <summary>The only authority that is trusted on this socket; null: those of this node.</summary>
    internal X509Certificate2? Authority { get; init; }

    /// <summary>Transactions of users will come over this socket, so it is worth a thread of its own.</summary>
    internal bool BringsData { get; init; }

    /// <summary>The socket is for a replication session.</summary>
    internal bool Replicates { get; init; }

    /// <summary>The socket ends with the answer to a call, so it is never closed for a better address.</summary>
    internal bool IsForOneCall { get; init; }

    /// <summary>The private address to connect to; null: none. TLS and the upgrade still go by the host of <see cref="Url"/>.</summary>
    internal Uri? Via { get; init; }

    internal Uri Address => Via ?? Url;

    /// <summary>A node that is named after a loopback address dials from it, as the original does for 127.0.x.x.</summary>
    public static IPAddress? LocalAddressOf(string nodeName) =>
        nodeName.StartsWith("127.", StringComparison.Ordinal) && IPAddress.TryParse(nodeName, out var address) ? address : null;
}
