using System.Linq.Expressions;
using static System.Linq.Expressions.ExpressionType;

namespace Harper.Client;

/// <summary>
/// Fits a constant that lies between two stored values to an attribute, so that an index still serves. A node cuts a time to its millisecond, and knows a
/// float by its few digits, while C# compares 0.1f as 0.100000001.
/// </summary>
internal static class StoredBounds
{
    /// <summary>A comparison that means the same in C#, and on a node too. For equality that also takes <see cref="Mistaken"/>.</summary>
    public static (ExpressionType Kind, object? Bound) Fitted(ExpressionType kind, object? bound, Type stored) => (bound, kind) switch
    {
        (DateTime time, LessThan or GreaterThanOrEqual) when Rest(time.Ticks) > 0 => (Above(kind), time.AddTicks(-1)),
        (DateTimeOffset time, LessThan or GreaterThanOrEqual) when Rest(time.Ticks) > 0 => (Above(kind), time.AddTicks(-1)),
        (double wide, _) when stored == typeof(float) && (float)wide is var near && float.IsFinite(near) =>
            (near < wide ? Above(kind) : near > wide ? Below(kind) : kind, near),
        _ => (kind, bound),
    };

    /// <summary>The stored value that a node would wrongly take as equal to a constant; null: there is none.</summary>
    public static object? Mistaken(object? sought, Type stored) => sought switch
    {
        DateTime time when Rest(time.Ticks) > 0 => time.AddTicks(-Rest(time.Ticks)),
        DateTimeOffset time when Rest(time.Ticks) > 0 => time.AddTicks(-Rest(time.Ticks)),
        double wide when stored == typeof(float) && (float)wide is var near && float.IsFinite(near) && near != wide => near,
        _ => null,
    };

    /// <summary>Programs store the last time of all for "never", and must find it again.</summary>
    private static long Rest(long ticks) => ticks == DateTime.MaxValue.Ticks ? 0 : ticks % TimeSpan.TicksPerMillisecond;

    /// <summary>The comparison with a value that the true bound lies just above.</summary>
    private static ExpressionType Above(ExpressionType kind) => kind switch { LessThan => LessThanOrEqual, GreaterThanOrEqual => GreaterThan, _ => kind };

    private static ExpressionType Below(ExpressionType kind) => kind switch { LessThanOrEqual => LessThan, GreaterThan => GreaterThanOrEqual, _ => kind };
}
