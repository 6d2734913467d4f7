using System.Net;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>The parts of an IP address, and the operators that test whether one subnet contains another.</summary>
internal static class PgInetFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Total("host", "inet > text", a => new IPAddress(InetOf(a, 0).Address).ToString()),
        Total("masklen", "inet > int4", a => InetOf(a, 0).Prefix),
        Total("family", "inet > int4", a => InetOf(a, 0).Address.Length == 4 ? 4 : 6),
        Subnets("<<", (left, right) => left > right), Subnets("<<=", (left, right) => left >= right),
        Subnets(">>", (left, right) => left < right), Subnets(">>=", (left, right) => left <= right),
        Subnets("&&", (_, _) => true),
    ];

    private static InetText InetOf(PgArguments a, int index) => InetText.Parse(a.Text(index))!;

    private static PgFunction Subnets(string sign, Func<int, int, bool> comparePrefixes) => Total(sign, "inet inet > bool", a =>
    {
        var (left, right) = (InetOf(a, 0), InetOf(a, 1));
        return left.Address.Length == right.Address.Length && comparePrefixes(left.Prefix, right.Prefix)
            && Enumerable.Range(0, Math.Min(left.Prefix, right.Prefix)).All(index => Bit(left, index) == Bit(right, index));
    });

    private static int Bit(InetText inet, int index) => inet.Address[index / 8] & (0x80 >> (index % 8));
}
