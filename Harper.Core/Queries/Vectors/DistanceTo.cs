using System.Collections.Immutable;
using Harper.Core.Records;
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

    /// <exception cref="InvalidDataException">The bytes are no distance.</exception>
    public static DistanceTo Read(ref StoredReader from)
    {
        var path = new string[from.Count()];
        for (var i = 0; i < path.Length; i++) path[i] = from.Text();
        var (measure, target) = ((VectorMeasure)from.Number(), new double[from.Count()]);
        for (var i = 0; i < target.Length; i++) target[i] = from.Double();
        return path.Length > 0 && Enum.IsDefined(measure) ? new([.. path], target, measure) : throw new InvalidDataException("The distance is unknown here.");
    }

    /// <summary>For the holders of a routed table, which cannot compute a vector.</summary>
    public void Write(StoredWriter to)
    {
        to.Number(Path.Length);
        foreach (var name in Path) to.Text(name);
        to.Number((int)Measure);
        to.Number(Target.Length);
        foreach (var number in Target) to.Double(number);
    }

    public bool IsSame(DistanceTo other) => Measure == other.Measure && Path.SequenceEqual(other.Path) && Target.AsSpan().SequenceEqual(other.Target);
}
