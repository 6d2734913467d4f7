namespace Harper.Core.Certificates.Revocation;

public enum RevocationStatus
{
    Good,
    Revoked,

    /// <summary>The answer carries a signature that is not the authority's. It is never believed, and never a reason to let a peer in.</summary>
    Forged,

    /// <summary>The status could not be found out: there was no answer, or it was unreadable, too old or too large.</summary>
    Unavailable,
}

/// <param name="Reason">In words, for a log.</param>
public sealed record RevocationAnswer(RevocationStatus Status, string Reason)
{
    public static readonly RevocationAnswer Good = new(RevocationStatus.Good, "good");

    public static RevocationAnswer Unavailable(string reason) => new(RevocationStatus.Unavailable, reason);

    public static RevocationAnswer Forged(string reason) => new(RevocationStatus.Forged, reason);

    public static RevocationAnswer Revoked(string reason) => new(RevocationStatus.Revoked, reason);
}

/// <param name="Refusal">Why the peer is refused; null when it is let in.</param>
/// <param name="Warning">Why the status is unknown, when the peer is let in all the same because the operator chose that.</param>
public readonly record struct RevocationVerdict(string? Refusal, string? Warning);

/// <summary>Decides whether a peer is let in, from what the authorities said about its certificate (R-VER-06, 09, 10, 11).</summary>
public static class RevocationDecision
{
    /// <summary>Whether to ask a responder after looking at the list.</summary>
    public static bool NeedsOcsp(RevocationAnswer? crl) => crl is null or { Status: RevocationStatus.Unavailable };

    /// <param name="crl">Null when the certificate names no list, or lists are off.</param>
    /// <param name="ocsp">Null when the certificate names no responder, responders are off, or the list was enough.</param>
    public static RevocationVerdict Decide(RevocationSettings settings, RevocationAnswer? crl, RevocationAnswer? ocsp)
    {
        // Whatever the mode and the other answer: a peer with a revoked certificate stays out, and so does a peer that shows a forged answer.
        foreach (var answer in (RevocationAnswer?[])[crl, ocsp])
            if (answer is { Status: RevocationStatus.Revoked }) return new RevocationVerdict("certificate revoked: " + answer.Reason, null);
        foreach (var answer in (RevocationAnswer?[])[crl, ocsp])
            if (answer is { Status: RevocationStatus.Forged }) return new RevocationVerdict("revocation status is forged: " + answer.Reason, null);
        if (crl is { Status: RevocationStatus.Good } || ocsp is { Status: RevocationStatus.Good }) return default;
        var why = string.Join("; ", new[] { crl?.Reason, ocsp?.Reason }.Where(reason => reason is not null));
        if (why.Length == 0) why = "the certificate names neither a revocation list nor a responder that may be asked";
        var open = (ocsp is not null ? settings.Ocsp.FailOpen : crl is not null ? settings.Crl.FailOpen : null) ?? settings.FailOpen;
        return open
            ? new RevocationVerdict(null, why)
            : new RevocationVerdict($"revocation status unknown: {why} (certificateVerification.failureMode: fail-open would let it in)", null);
    }
}
