using Harper.Actors.Certificates;
using Harper.Core.Certificates;
using Harper.Core.Operations;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Security;

/// <summary>
/// Finds the user that the certificate of an HTTP client stands for (R-VER-13). The handshake has checked the certificate. Connections stay open for long, so
/// each request checks it again; the answers of the authorities are cached, so that this costs nothing.
/// </summary>
/// <param name="use">The listener: <c>operations</c>, <c>https</c> or <c>mqtt</c>.</param>
internal sealed partial class ClientCertificates(
    ClientCertificateConfig config, string use, PeerTls tls, CertificateView certificates, ICertificateRevocationCheck revocation, Func<DateTimeOffset> now, ILogger<ClientCertificates> log)
{
    public ClientCertificateDemand Demand => config.Required ? ClientCertificateDemand.Required : ClientCertificateDemand.Asked;

    /// <summary>The name of the user; null if the client showed no trusted certificate, or if certificates name no user.</summary>
    /// <exception cref="OperationError">401: the certificate was revoked, or its revocation could not be checked.</exception>
    public ValueTask<string?> UserOfAsync(HttpContext context)
    {
        // What is open to all stays open to a client with a weak certificate, so it is told only where it must log in.
        var feature = context.Features.Get<ShownCertificateFeature>();
        if (IsOnlyProof(context.Request) && RefusalOfWeak(feature) is { } refusal) context.Items[typeof(ClientCertificates)] = refusal;
        return UserOfAsync(feature, isOnlyProof: false, context.RequestAborted);
    }

    /// <summary>Why the certificate of a request has logged nobody in; null: it is not for its kind.</summary>
    public static OperationError? RefusalOf(HttpContext context) =>
        context.Items.TryGetValue(typeof(ClientCertificates), out var refusal) ? (OperationError?)refusal : null;

    /// <param name="isOnlyProof">The client shows no other credentials.</param>
    public async ValueTask<string?> UserOfAsync(ShownCertificateFeature? feature, bool isOnlyProof, CancellationToken cancellation)
    {
        if (feature?.Shown is not { } shown) return null;
        if (shown.Claim.Problem is not null) return isOnlyProof && RefusalOfWeak(feature) is { } weak ? throw weak : null;
        if (FaultOf(feature, shown) is { } fault)
            return config.Required ? throw new OperationError(401, $"The client certificate is not believed any more: {fault}") : null;
        if (await revocation.CheckAsync(shown, cancellation).ConfigureAwait(false) is { } refusal)
        {
            LogRefused(shown.Claim.Certificate.Subject, refusal);
            throw new OperationError(401, "Certificate revoked or verification failed");
        }
        return config.NamesNobody ? null : config.User ?? shown.Claim.Certificate.CommonName;
    }

    /// <summary>Null: the certificate is of a kind that an authority could make good.</summary>
    private OperationError? RefusalOfWeak(ShownCertificateFeature? feature) =>
        feature?.Shown is { Claim: { Problem: { } problem } claim } && !config.NamesNobody && PeerCertificateRules.WeaknessOf(claim.Certificate) is not null
            ? new OperationError(401, $"The client certificate does not count: {problem}") : null;

    private static bool IsOnlyProof(HttpRequest request) => request.Headers.Authorization.Count == 0 && SessionCookie.Read(request) is null;

    private string? FaultOf(ShownCertificateFeature feature, ShownCertificate shown)
    {
        var current = certificates.Current;
        if (ReferenceEquals(feature.JudgedWith, current) && now() <= shown.Claim.Certificate.ValidTo) return null;
        var fault = tls.FaultOf(use, shown);
        if (fault is null) feature.JudgedWith = current;
        return fault;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "A client with the certificate {Subject} was refused: {Reason}")]
    private partial void LogRefused(string subject, string reason);
}
