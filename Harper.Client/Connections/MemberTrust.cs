using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Harper.Client;

/// <summary>Says which of the members that a node names may get the client's credentials. Only the program gives that trust, and no node does.</summary>
internal sealed class MemberTrust
{
    private readonly Func<Uri, bool>[] _trusted;
    private readonly Action<string> _notify;
    private readonly bool _hasCredentials, _hasOwnAuthority;
    private volatile string? _leftOut;

    /// <param name="handler">As the program has configured it.</param>
    public MemberTrust(HarperClientOptions options, IEnumerable<Uri> given, SocketsHttpHandler handler)
    {
        (_trusted, _notify) = ([.. given.Select(url => Named(url.IdnHost)), .. options.TrustedHosts.Select(Parse)], options.Notify);
        _hasCredentials = options.Token is not null || options.Username is not null || handler.Credentials is not null;

        // Anybody gets a certificate from the authorities of the system, and a callback may accept any.
        _hasOwnAuthority =
            handler.SslOptions is { CertificateChainPolicy.TrustMode: X509ChainTrustMode.CustomRootTrust, RemoteCertificateValidationCallback: null };
    }

    /// <summary>Names the members that were last left out, with the remedy; null: none were.</summary>
    public string? LeftOut => _leftOut;

    /// <summary>A loopback address is learned only from a node on this machine, which has the credentials already.</summary>
    public bool Allows(Uri member) => !_hasCredentials || member.IsLoopback || (_hasOwnAuthority && member.Scheme == Uri.UriSchemeHttps)
        || Array.Exists(_trusted, matches => matches(member));

    /// <summary>Tells the program while its node still answers, because the members will be missed only when that node fails.</summary>
    public void Report(IEnumerable<Uri> members)
    {
        var hosts = string.Join(", ", members.Where(member => !Allows(member)).Select(member => member.Host).Distinct().Order(StringComparer.Ordinal));
        var words = hosts.Length == 0 ? null : $"The client does not turn to {hosts}, which would get its credentials: add them to Urls or TrustedHosts";
        if (_leftOut != (_leftOut = words) && words is not null) _notify($"HARPER003: {words}, or set LearnMembers to false");
    }

    private static Func<Uri, bool> Named(string host) => url => url.IdnHost.Equals(host, StringComparison.OrdinalIgnoreCase);

    private static Func<Uri, bool> Parse(string host) => host switch
    {
        "*" => _ => true,
        ['*', '.', .. var domain] when Uri.CheckHostName(domain) == UriHostNameType.Dns =>
            url => url.HostNameType == UriHostNameType.Dns && url.IdnHost.EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase),
        _ when IPNetwork.TryParse(host, out var network) => url => IPAddress.TryParse(url.IdnHost, out var address) && network.Contains(address),
        _ when Uri.CheckHostName(host) != UriHostNameType.Unknown => Named(new UriBuilder(Uri.UriSchemeHttp, host).Uri.IdnHost),
        _ => throw new ArgumentException(
            "An entry of TrustedHosts has the form server-two, *.db.example.com, 10.0.0.0/24 or *, without scheme and port", nameof(host)),
    };
}
