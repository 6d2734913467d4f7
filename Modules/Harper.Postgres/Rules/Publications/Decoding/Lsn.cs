using System.Globalization;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// A log sequence number. Each version or log position has eight: its rows, its commit record and its end lie apart, because some clients
/// confirm one more than they have received.
/// </summary>
internal readonly record struct Lsn(ulong Value)
{
    private const ulong Stride = 8, CommitOffset = 4, RowOffset = 6;

    /// <summary>Positive doubles sort as their bits do.</summary>
    private static readonly ulong Zero = BitConverter.DoubleToUInt64Bits(1);

    /// <summary>The last position whose commit record lies before this LSN.</summary>
    public double Position => BitConverter.UInt64BitsToDouble(Zero + (Value / Stride) + (Value % Stride > Stride - CommitOffset ? 1UL : 0));

    public static Lsn After(double position) => new((BitConverter.DoubleToUInt64Bits(Math.Max(position, 1)) - Zero) * Stride);

    public static Lsn OfCommit(double position) => new(After(position).Value - CommitOffset);

    public static Lsn OfRows(double position) => new(After(position).Value - RowOffset);

    public static Lsn Parse(string text) => text.Split('/') is [var first, var second] && Half(first) is { } high && Half(second) is { } low
        ? new Lsn(((ulong)high << 32) | low)
        : throw PgError.Of("22P02", $"invalid input syntax for type pg_lsn: \"{SqlText.Short(text)}\"");

    /// <summary>With leading zeros, LSNs also compare correctly as text.</summary>
    public override string ToString() => $"{Value >> 32:X8}/{(uint)Value:X8}";

    private static uint? Half(string text) => uint.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var half) ? half : null;
}
