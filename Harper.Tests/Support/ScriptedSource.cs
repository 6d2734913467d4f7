using System.Text.Json;
using Harper.Actors.Transport;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Tests.Support;

/// <summary>The accepting side of a socket, by hand.</summary>
internal sealed class ScriptedSource(IPeerSocket socket) : IAsyncDisposable
{
    /// <summary>A request may arrive while a spec waits for another frame.</summary>
    public ControlFrame.SubscriptionRequest? LastRequest { get; private set; }

    public ValueTask SendAsync(ControlFrame frame) => socket.SendAsync(ControlFrameCodec.Encode(frame), default);

    public ValueTask SendAsync(byte[] message) => socket.SendAsync(message, default);

    public Task<ControlFrame.SubscriptionRequest> RequestAsync() => UntilAsync<ControlFrame.SubscriptionRequest>(request => !request.Entries.IsEmpty);

    public async Task<T> UntilAsync<T>(Predicate<T> wanted) where T : ControlFrame
    {
        socket.Identified();
        using var deadline = new CancellationTokenSource(Wait.Deadline);
        while (true)
        {
            var message = await socket.ReceiveAsync(deadline.Token) ?? throw new InvalidOperationException($"closed: {(await socket.Ended).Reason}");
            var heard = ControlFrameCodec.Decode(message.Span, FrameLimits.Default);
            if (heard is ControlFrame.SubscriptionRequest request) LastRequest = request;
            if (VersionAnswer(heard) is { } answer) await SendAsync(answer);
            else if (heard is T frame && wanted(frame)) return frame;
        }
    }

    /// <summary>What an original answers when this frame asks for its version; null when it is another frame.</summary>
    public static ControlFrame.OperationResponse? VersionAnswer(ControlFrame frame, string version = "4.7.29") =>
        frame is ControlFrame.OperationRequest request && request.Json.Span.IndexOf("registration_info"u8) >= 0
            ? new ControlFrame.OperationResponse(request.RequestId, JsonSerializer.SerializeToUtf8Bytes(new { version }))
            : null;

    public async Task CloseAsync(int code, string reason) => await socket.CloseAsync(new PeerClose(code, reason));

    public ValueTask DisposeAsync() => socket.DisposeAsync();
}
