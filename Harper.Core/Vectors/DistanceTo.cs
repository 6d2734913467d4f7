using System.Collections.Immutable;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Vectors;

/// <summary>The distance of records from a target.</summary>
/// <param name="Path">Where a record has its vector.</param>
internal sealed record DistanceTo(ImmutableArray<string> Path, double[] Target, VectorMeasure Measure)
{
    /// <summary>The name under which the distance is selected.</summary>
    public const string Name = "$distance";

    /// <summary>Computes the encoded vector; null: the record holds it.</summary>
    public Func<EncodedRecord, ReadOnlyMemory<byte>>? Computed { get; init; }

    /// <summary>Null: the record has no vector.</summary>
    public double? Of(in EncodedRecord record)
    {
        var value = Computed is not null ? Computed(record).Span : AttributePath.TryFind(record, Path, out var stored) ? stored : default;
        return VectorValue.Read(value) is { } vector ? VectorValue.Distance(vector, Target, Measure) : null;
    }

    /// <summary>The distance as a stored number; empty: the record has no vector.</summary>
    public ReadOnlyMemory<byte> Encoded(EncodedRecord record)
    {
        if (Of(record) is not { } distance) return default;
        var bytes = new byte[NumberForm.MaxBytes];
        return bytes.AsMemory(0, NumberForm.Write(bytes, distance));
    }

    public bool IsSame(DistanceTo other) => Measure == other.Measure && Path.SequenceEqual(other.Path) && Target.AsSpan().SequenceEqual(other.Target);
}
