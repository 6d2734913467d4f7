using Harper.Core.Identity;

namespace Harper.Core.Routing;

/// <summary>What a node must do about a change in its log, for the sake of one other holder.</summary>
internal enum Duty
{
    /// <summary>The origin has said that the holder has it.</summary>
    None,

    /// <summary>The origin is about to say so.</summary>
    Wait,

    /// <summary>Its row takes the slow path.</summary>
    HandOver,
}

/// <summary>Judges duties by what origins say of their deliveries. It waits for an origin as long as its word keeps moving.</summary>
internal sealed class Discharge(NodeName self)
{
    /// <summary>How long a node waits for its own stream. The others wait three times as long, so that the origin mends its gaps first.</summary>
    public const double PatienceMs = 3000;

    private readonly Dictionary<(NodeName Origin, NodeName Holder), (double Word, double At)> _awaited = [];

    /// <param name="word">The version up to which the origin has delivered to the holder; null: it says nothing about this change.</param>
    public Duty Judge(NodeName origin, double version, NodeName holder, double? word, bool isOriginPresent, double now)
    {
        if (word >= version) return Duty.None;
        if (word is not { } said || !isOriginPresent) return Duty.HandOver;
        if (!_awaited.TryGetValue((origin, holder), out var awaited) || awaited.Word != said) _awaited[(origin, holder)] = awaited = (said, now);
        return now - awaited.At < (origin == self ? PatienceMs : 3 * PatienceMs) ? Duty.Wait : Duty.HandOver;
    }

    /// <summary>The slow path has moved this node's own word, which is no sign that its stream runs again.</summary>
    public void OnPlaced(NodeName holder, double before, double after)
    {
        if (_awaited.TryGetValue((self, holder), out var awaited) && awaited.Word == before) _awaited[(self, holder)] = awaited with { Word = after };
    }

    /// <summary>A node is back, so the streams to and from it get their time anew.</summary>
    public void OnReturn() => _awaited.Clear();
}
