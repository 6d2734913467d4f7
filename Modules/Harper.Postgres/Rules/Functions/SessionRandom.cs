using System.Numerics;

namespace Harper.Core.Sql.Postgres;

/// <summary>The values of <c>random()</c> after <c>setseed</c>. The generator is xoroshiro128**, so a seed gives the same values as in PostgreSQL.</summary>
internal sealed class SessionRandom
{
    private const ulong GoldenRatio = 0x9E3779B97F4A7C15;
    private const int FractionBits = 52;

    private (ulong Low, ulong High)? _state;

    public string Seed(double seed)
    {
        if (seed is not (>= -1 and <= 1)) throw PgError.BadArgument("setseed parameter is out of allowed range [-1,1]");
        var start = (ulong)(long)(seed * ((1L << FractionBits) - 1)) + GoldenRatio;
        _state = (SplitMix(start), SplitMix(start + GoldenRatio));
        return "";
    }

    /// <summary>Null until the session sets a seed.</summary>
    public double? Next()
    {
        if (_state is not var (low, high)) return null;
        var mixed = low ^ high;
        _state = (BitOperations.RotateLeft(low, 24) ^ mixed ^ (mixed << 16), BitOperations.RotateLeft(mixed, 37));
        return Math.ScaleB((BitOperations.RotateLeft(low * 5, 7) * 9) >> (64 - FractionBits), -FractionBits);
    }

    private static ulong SplitMix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
