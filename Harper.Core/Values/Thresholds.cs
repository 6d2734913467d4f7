namespace Harper.Core;

/// <summary>Compares amounts with a <see cref="Threshold"/>. Only specs give one another value, and that may change between any two calls.</summary>
internal static class Thresholds
{
    /// <summary>Holds for the whole process. Null: every threshold has its usual value.</summary>
    public static IThresholdTrial? Trial { get; set; }

    public static bool IsReached(this Threshold threshold, double amount, double usual) =>
        Trial?.ValueOf(threshold) is { } tried ? Noted(threshold, amount >= tried, amount >= usual) : amount >= usual;

    public static bool IsExceeded(this Threshold threshold, double amount, double usual) =>
        Trial?.ValueOf(threshold) is { } tried ? Noted(threshold, amount > tried, amount > usual) : amount > usual;

    /// <summary>How much of an amount one piece may take.</summary>
    public static int Piece(this Threshold threshold, int amount, int usual)
    {
        if (Trial?.ValueOf(threshold) is not { } tried) return Math.Min(amount, usual);
        if (Math.Min(amount, tried) != Math.Min(amount, usual)) Trial?.Crossed(threshold);
        return Math.Min(amount, tried);
    }

    /// <summary>How many of the better ways the code leaves aside, which it does only in specs.</summary>
    public static int Detours(this Threshold threshold, int most) => threshold.Piece(most, usual: 0);

    private static bool Noted(Threshold threshold, bool outcome, bool usualOutcome)
    {
        if (outcome != usualOutcome) Trial?.Crossed(threshold);
        return outcome;
    }
}

internal interface IThresholdTrial
{
    /// <summary>Null: the usual value.</summary>
    int? ValueOf(Threshold threshold);

    /// <summary>The code has taken a path that the usual value would not have chosen.</summary>
    void Crossed(Threshold threshold);
}
