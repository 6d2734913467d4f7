using System.Numerics;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// A time with microseconds that is so far from 1970 that a double of milliseconds would lose them, such as 9999-12-31 23:59:59.999999.
/// All other times so far away are whole milliseconds, so among them it has the place of a half.
/// </summary>
internal sealed class PgFarTime(long micros) : PgValue
{
    public long Micros => micros;

    public double Place => (micros / 1000) + (micros < 0 ? -0.5 : 0.5);

    protected override object?[] Parts => [new BigInteger(micros)];

    public override int CompareTo(PgValue other) => other is PgFarTime its ? micros.CompareTo(its.Micros) : -1;

    public override bool Equals(object? obj) => obj is PgFarTime other && micros == other.Micros;

    public override int GetHashCode() => micros.GetHashCode();
}
