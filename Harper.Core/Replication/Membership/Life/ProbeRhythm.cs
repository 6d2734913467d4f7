namespace Harper.Core.Membership;

/// <summary>How often one load balancer asks whether the node is ready, and so how long it takes to notice a no.</summary>
/// <param name="GapMs">The time between the last two probes; 0: not known.</param>
/// <param name="GapBeforeMs">The gap before that. Two balancers behind one address make short and long gaps in turn.</param>
internal readonly record struct ProbeRhythm(double LastAtMs, bool WasReady, double GapMs = 0, double GapBeforeMs = 0)
{
    /// <summary>Half of the time that Kubernetes and most service managers give a process to stop.</summary>
    public const double LongestNoticeMs = 15_000;

    public const double LongestGapMs = 60_000;

    /// <summary>HAProxy and Kubernetes drop a node after three failed probes.</summary>
    private const double Probes = 3.5;

    /// <summary>For the verdict to take effect, and for connections that are kept alive to end.</summary>
    private const double MarginMs = 1500;

    /// <summary>A caller that asks faster than this until the first yes is a script that waits for the start.</summary>
    private const double ScriptGapMs = 900;

    public ProbeRhythm After(double nowMs, bool isReady)
    {
        var gap = nowMs - LastAtMs;
        return gap > LongestGapMs || (!WasReady && gap < ScriptGapMs) ? new(nowMs, isReady) : new(nowMs, isReady, gap, GapMs);
    }

    /// <summary>How long the balancer would go on sending clients if the node said no from now on.</summary>
    public double NoticeMs(double nowMs)
    {
        var gap = Math.Max(GapMs, GapBeforeMs);
        var notice = (Probes * gap) + MarginMs;
        return WasReady && gap > 0 && nowMs - LastAtMs <= notice ? Math.Min(notice, LongestNoticeMs) : 0;
    }
}
