namespace Harper.Core.Records;

/// <summary>An optional time in eight bytes, where a <c>double?</c> takes sixteen. Every change in the log's tail has one. The default is no time.</summary>
internal readonly record struct OptionalTime
{
    private static readonly long None = BitConverter.DoubleToInt64Bits(double.NaN);

    private readonly long _bits;

    /// <param name="time">Milliseconds since 1970. Null and NaN mean no time.</param>
    public OptionalTime(double? time) => _bits = time is { } value && !double.IsNaN(value) ? BitConverter.DoubleToInt64Bits(value) ^ None : 0;

    public double? Value => _bits == 0 ? null : BitConverter.Int64BitsToDouble(_bits ^ None);
}
