using System.Net;

namespace Harper.Core.Operations;

internal enum AuditOutcome { Success, Denied, Failed, RolledBack, Unknown }

/// <summary>Where a request came from.</summary>
/// <param name="Address">An IP address, the name of a node, or <c>local</c>.</param>
internal readonly record struct AuditSource(string Api, string Address)
{
    /// <param name="remote">Null: the domain socket, or code in this process.</param>
    public static AuditSource Of(string api, IPAddress? remote) => new(api, remote is null ? "local" : AddressOf(remote));

    /// <summary>Without the IPv6 prefix of an IPv4 client, and without a scope.</summary>
    public static string AddressOf(IPAddress address) => (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString().Split('%')[0];
}

/// <summary>Who has tried what.</summary>
/// <param name="Target">The names of what it concerns. It never has a secret or the values of rows.</param>
internal sealed record AuditEvent(string? User, AuditSource Source, string Action, string Target = "")
{
    /// <summary>Any user can repeat it successfully, so it is rate limited like a failure.</summary>
    public bool IsUnprivileged { get; init; }
}
