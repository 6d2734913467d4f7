namespace Harper.Core.Wire;

/// <summary>
/// A frame that cannot be read or sent. Decoders throw no other type, whatever the bytes are. The owner of the connection decides whether to end the session,
/// to ask again or to quarantine (rules 19 and 24).
/// </summary>
/// <param name="code">What is wrong.</param>
/// <param name="message">Where, and what was expected.</param>
public sealed class FrameError(FrameErrorCode code, string message) : Exception(message)
{
    public FrameErrorCode Code { get; } = code;

    internal static FrameError Truncated(string what) => new(FrameErrorCode.Truncated, $"the frame ends within {what}");

    internal static FrameError Malformed(string message) => new(FrameErrorCode.Malformed, message);

    internal static FrameError TooLarge(string what, long size, long limit) =>
        new(FrameErrorCode.TooLarge, $"{what} of {size} is above the limit of {limit}");
}
