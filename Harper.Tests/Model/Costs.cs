namespace Harper.Tests.Model;

/// <summary>Where the time of histories goes. The processor's time is that of the whole process, so it means something only in a run by itself.</summary>
internal sealed class Costs
{
    private readonly Dictionary<string, (int Count, double Cpu, double Clock)> _byKind = [];
    private (double Cpu, double Clock) _last = Now;

    private static (double Cpu, double Clock) Now => (Environment.CpuUsage.TotalTime.TotalSeconds, Environment.TickCount64 / 1000d);

    /// <summary>Counts the time since the last call.</summary>
    public void Charge(string kind)
    {
        var (now, sum) = (Now, _byKind.GetValueOrDefault(kind));
        (_byKind[kind], _last) = ((sum.Count + 1, sum.Cpu + now.Cpu - _last.Cpu, sum.Clock + now.Clock - _last.Clock), now);
    }

    /// <summary>The dearest kinds since the last call.</summary>
    public string Take()
    {
        var lines = _byKind.OrderByDescending(kind => kind.Value.Cpu).Take(16)
            .Select(kind => $"{kind.Value.Cpu,7:0.00} s of CPU in {kind.Value.Clock,5:0.0} s for {kind.Value.Count,5} x {kind.Key}").ToList();
        _byKind.Clear();
        return string.Join('\n', lines);
    }
}
