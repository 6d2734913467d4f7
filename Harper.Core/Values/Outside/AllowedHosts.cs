using System.Collections.Immutable;
using System.Net;

namespace Harper.Core.Outside;

/// <summary>The hosts that applications may fetch from. A host that is not named is refused before its name is resolved, since a question to a name server leaves the node too.</summary>
/// <param name="Names">Host names; <c>*.example.com</c> names all below a domain, and <c>*</c> every host.</param>
/// <param name="Setting">The setting that holds the names, for messages.</param>
/// <param name="Addresses">Decides about the addresses behind an allowed name. An address in its networks needs no name.</param>
public sealed record AllowedHosts(ImmutableArray<string> Names, string Setting, OutboundPolicy Addresses)
{
    /// <summary>Null: the URL may be fetched.</summary>
    public string? ProblemOf(string url)
    {
        if (OutboundPolicy.ProblemOf(url) is { } problem) return problem;
        var host = new Uri(url).IdnHost;
        if (Names.Any(name => name == "*" || (name is ['*', '.', ..] ? host.EndsWith(name[1..], StringComparison.OrdinalIgnoreCase) : host.Equals(name, StringComparison.OrdinalIgnoreCase)))) return null;
        if (!IPAddress.TryParse(host, out var address)) return $"the operator has not named {host} in {Setting}";
        return Addresses.Allowed.Any(network => network.Contains(address)) ? null : $"the operator has not named the network of {host} in {Addresses.Setting}";
    }
}
