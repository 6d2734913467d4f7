using Harper.Core.Messages;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>As much of a message as is needed to know it again (rule 36).</summary>
/// <param name="Window">Null: its version is its own.</param>
/// <param name="Position">Where it stands in this log; 0: it has just come.</param>
internal readonly record struct HeardMessage(ulong Content, double Version, MessageWindow? Window, double Position)
{
    /// <summary>How far the times of two logs may be apart for one message.</summary>
    private const double SkewMs = 5000;

    /// <summary>It was not published before this time.</summary>
    public double Start => Window?.After ?? Version;

    private double End => Window?.End(Position) ?? Version;

    public static HeardMessage Of(in Change change, double version, double position)
    {
        var message = Message.Of(change.Value);
        return new HeardMessage(Message.FingerprintOf(change) + (message.IsNote ? 1UL : 0), version, message.Window, position);
    }

    /// <summary>Whether a message that has just come may be this one from the log. Equal payloads are told apart as far as the times allow.</summary>
    public bool IsRepeatedBy(in HeardMessage come) => Content == come.Content && (Window, come.Window) switch
    {
        (null, null) => Version == come.Version,
        ({ Reader: not 0 } here, { } there) when here.Reader == there.Reader => here.After >= there.After,
        ({ Reader: not 0, Until: > 0 } here, { Reader: not 0 } there) => here.Until > there.After,
        _ => !IsLongBefore(come),
    };

    public bool IsLongBefore(in HeardMessage come) => Math.Max(Start, End) + SkewMs <= come.Start;
}
