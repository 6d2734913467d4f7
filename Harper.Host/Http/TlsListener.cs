using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Harper.Actors.Certificates;
using Harper.Actors.Peers;
using Harper.Core.Certificates;
using Harper.Host.Http.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Http;

/// <summary>Settings of a TLS listener.</summary>
/// <param name="Use">The purpose of the listener, which decides its certificate.</param>
/// <param name="Demand">Whether clients are asked for certificates.</param>
internal sealed record TlsListenerOptions(PeerTls Tls, string Use, ClientCertificateDemand Demand = ClientCertificateDemand.None)
{
    /// <summary>
    /// Checks revocation within the handshake, for peers, which keep their sockets. Null if each request on the connection is checked instead.
    /// </summary>
    public ICertificateRevocationCheck? Revocation { get; init; }

    /// <summary>How long a client may take for its first byte and the whole handshake. Slower clients are cut off.</summary>
    public TimeSpan HandshakeDeadline { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How many handshakes may be under way from one address; <see cref="MaxPending"/> is the bound for all addresses. More are cut off at once. Finished
    /// handshakes no longer count.
    /// </summary>
    public int MaxPendingPerAddress { get; init; } = 512;

    public int MaxPending { get; init; } = 4096;

    /// <summary>Whether a client may choose HTTP/2 in the handshake.</summary>
    public bool OffersHttp2 { get; init; }

    /// <summary>How long clients wait for a node that is still making its first certificate. If they were cut off, the node would look broken.</summary>
    public TimeSpan StartDeadline { get; init; } = TimeSpan.FromSeconds(30);
}

/// <summary>The certificate that a client showed, for the code that answers its requests.</summary>
internal sealed record ShownCertificateFeature(ShownCertificate? Shown)
{
    /// <summary>The state of this node's certificates with which the shown one was last checked.</summary>
    public object? JudgedWith { get; set; }
}

/// <summary>
/// TLS in front of HTTP. It chooses the certificate anew for each handshake, checks what clients show and passes it on, and cuts off clients that do not
/// finish. Until its first byte has come, a connection costs no more than a plain one.
/// </summary>
internal sealed partial class TlsListener(TlsListenerOptions options, ILogger<TlsListener> log)
{
    private const int RecordBytes = 16 * 1024;

    private readonly AddressCount _pending = new(options.MaxPendingPerAddress);
    private readonly RefusalLog _refused = new(TimeProvider.System);
    private readonly RefusalLog _ignored = new(TimeProvider.System);
    private int _total;

    public static bool IsHttp2(ConnectionContext connection) => connection.Features.Get<ITlsApplicationProtocolFeature>() is Http2Feature;

    public async Task HandleAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var remote = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        if (await SecureAsync(connection, remote).ConfigureAwait(false) is not { } secured)
        {
            connection.Abort();
            return;
        }
        var plain = connection.Transport;
        var (stream, shown) = secured;
        await using (stream.ConfigureAwait(false))
        {
            // Writes go out as whole TLS records, and a silent connection holds no buffer.
            // The reader leaves the stream open, because completing the writer flushes what an interrupted write has left.
            connection.Transport = new DuplexPipe(
                PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: RecordBytes, leaveOpen: true, useZeroByteReads: true)),
                PipeWriter.Create(stream, new StreamPipeWriterOptions(minimumBufferSize: RecordBytes)));
            connection.Features.Set<ITlsConnectionFeature>(new TlsFeature(shown?.Leaf));
            if (stream.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2)
                connection.Features.Set<ITlsApplicationProtocolFeature>(new Http2Feature());
            connection.Features.Set(new ShownCertificateFeature(shown));
            try
            {
                await next(connection).ConfigureAwait(false);
            }
            finally
            {
                await connection.Transport.Input.CompleteAsync().ConfigureAwait(false);
                await connection.Transport.Output.CompleteAsync().ConfigureAwait(false);
                connection.Transport = plain;
            }
        }
    }

    /// <summary>The secured connection; null if there is none. The log has the reason, unless the client went away by itself.</summary>
    private async Task<(SslStream Stream, ShownCertificate? Shown)?> SecureAsync(ConnectionContext connection, IPAddress remote)
    {
        if (!Enter(remote))
        {
            Refuse(remote, "too many handshakes are under way");
            return null;
        }
        SslStream? ssl = null;
        ShownCertificate? shown = null;
        try
        {
            if (!await options.Tls.WaitUntilReadyAsync(options.StartDeadline, connection.ConnectionClosed).ConfigureAwait(false))
            {
                Refuse(remote, "this node is still making its first certificate; it takes seconds, or longer on a busy machine");
                return null;
            }
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
            deadline.CancelAfter(options.HandshakeDeadline);
            var first = await connection.Transport.Input.ReadAsync(deadline.Token).ConfigureAwait(false);
            if (first.Buffer.IsEmpty) return null;
            connection.Transport.Input.AdvanceTo(first.Buffer.Start);
            ssl = new SslStream(new DuplexStream(connection.Transport), leaveInnerStreamOpen: false);
            await ssl.AuthenticateAsServerAsync(
                async (_, hello, _, cancellation) => WithProtocols(
                    await options.Tls.ServerOptionsAsync(options.Use, hello.ServerName, options.Demand, seen => shown = seen, cancellation).ConfigureAwait(false)
                    ?? throw new AuthenticationException("this node has no certificate to show yet")),
                null, deadline.Token).ConfigureAwait(false);
            if (shown is { Claim.Problem: null } && options.Revocation is { } revocation && await revocation.CheckAsync(shown, deadline.Token).ConfigureAwait(false) is { } revoked)
                shown = shown with { Claim = shown.Claim with { Problem = revoked, IsTakenBack = true } };
            // Admission says why it refuses a peer.
            if (shown is { Claim.Problem: { } problem } && options.Use != CertificateRow.ReplicationUse && _ignored.Count(remote) is { } unsaid)
                LogIgnored(options.Use, remote, problem, RefusalLog.More(unsaid));
            var secured = ssl;
            ssl = null;
            return (secured, shown);
        }
        catch (OperationCanceledException) when (!connection.ConnectionClosed.IsCancellationRequested)
        {
            Refuse(remote, $"no handshake within {options.HandshakeDeadline.TotalSeconds:0.#} s");
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException or InvalidOperationException or NotSupportedException)
        {
            var isOfCertificate = options.Demand == ClientCertificateDemand.Required;
            Refuse(remote, (isOfCertificate ? shown?.Claim.Problem : null) ?? failure.GetBaseException().Message);
        }
        catch (OperationCanceledException)
        {
            // The client went away by itself.
        }
        finally
        {
            Leave(remote);
            if (ssl is not null) await ssl.DisposeAsync().ConfigureAwait(false);
        }
        return null;
    }

    private SslServerAuthenticationOptions WithProtocols(SslServerAuthenticationOptions handshake)
    {
        if (options.OffersHttp2) handshake.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
        return handshake;
    }

    private bool Enter(IPAddress remote)
    {
        if (!_pending.TryEnter(remote)) return false;
        if (Interlocked.Increment(ref _total) <= options.MaxPending) return true;
        Leave(remote);
        return false;
    }

    private void Leave(IPAddress remote)
    {
        Interlocked.Decrement(ref _total);
        _pending.Leave(remote);
    }

    private void Refuse(IPAddress remote, string reason)
    {
        if (_refused.Count(remote) is { } unsaid) LogRefused(options.Use, remote, reason, RefusalLog.More(unsaid));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "No secure connection ({Use}) with {Address}: {Reason}{More}")]
    private partial void LogRefused(string use, IPAddress address, string reason, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The certificate of a client ({Use}) at {Address} counts as none: {Reason}{More}")]
    private partial void LogIgnored(string use, IPAddress address, string reason, string more);

    private sealed class Http2Feature : ITlsApplicationProtocolFeature
    {
        public ReadOnlyMemory<byte> ApplicationProtocol => SslApplicationProtocol.Http2.Protocol;
    }

    private sealed class TlsFeature(X509Certificate2? certificate) : ITlsConnectionFeature
    {
        public X509Certificate2? ClientCertificate { get; set; } = certificate;

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);
    }
}
