namespace Harper.Bench.Rivals;

/// <summary>The rate of which all contenders get the same shares: the highest of the first one that is measured.</summary>
/// <param name="given">Stands in for that; null: it is measured.</param>
internal sealed class CommonRate(double? given)
{
    private double? _perSecond = given;
    private Lazy<double> _own = new(0d);

    public double PerSecond => _perSecond ??= OwnHighest;

    /// <summary>The highest rate of the contender whose turn it is.</summary>
    public double OwnHighest => _own.Value;

    /// <param name="highest">Is called once, and only if a row asks.</param>
    public void BeginTurn(Func<double> highest) => _own = new Lazy<double>(highest);
}
