namespace Harper.Core.Certificates.Revocation;

/// <summary>Which peers' certificates are checked against the lists and responders of their authorities.</summary>
public enum RevocationScope
{
    Nobody,

    /// <summary>
    /// Peers whose certificates are trusted only because of a public authority (R-VER-14). For these the operator keeps no list of revoked serial numbers.
    /// </summary>
    PublicRoots,
    Everybody,
}

/// <summary>The setting <c>replication.mtls.certificateVerification</c>.</summary>
/// <param name="FailOpen">A peer whose certificate could not be checked is let in, with a warning.</param>
public sealed record RevocationSettings(RevocationScope Scope, bool FailOpen, CrlSettings Crl, OcspSettings Ocsp)
{
    /// <summary>The settings that hold when the operator set none.</summary>
    public static readonly RevocationSettings Automatic = new(RevocationScope.PublicRoots, FailOpen: false, new CrlSettings(), new OcspSettings());
}

public sealed record CrlSettings
{
    public bool Enabled { get; init; } = true;

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a list is used before it is fetched again.</summary>
    public TimeSpan CacheTtl { get; init; } = TimeSpan.FromDays(1);

    /// <summary>How much longer a list is used after its end when no newer one can be had.</summary>
    public TimeSpan GracePeriod { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Null: as in <see cref="RevocationSettings"/>.</summary>
    public bool? FailOpen { get; init; }
}

public sealed record OcspSettings
{
    public bool Enabled { get; init; } = true;

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long an answer is used before the node asks again; never beyond the answer's own end.</summary>
    public TimeSpan CacheTtl { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How long the node waits before it asks again after it got no usable answer.</summary>
    public TimeSpan ErrorCacheTtl { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Null: as in <see cref="RevocationSettings"/>.</summary>
    public bool? FailOpen { get; init; }
}
