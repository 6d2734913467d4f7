using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Harper.Core.Positions;

/// <summary>How far a replica has come between one start and the next (<see cref="SetBackReplica"/>).</summary>
/// <param name="Id">Is drawn at the start. So a node that starts twice from the same files has two runs, whatever its clock says.</param>
/// <param name="ChangedAt">When it last changed a routed table. It rises with each such batch, also from one run to the next.</param>
internal sealed record ReplicaRun(int Id, double ChangedAt)
{
    public const int Bytes = sizeof(int) + sizeof(double);

    public bool Includes(ReplicaRun other) => Id == other.Id && ChangedAt >= other.ChangedAt;

    /// <summary>Null: the bytes are no run.</summary>
    public static ReplicaRun? Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length == Bytes && BinaryPrimitives.ReadDoubleBigEndian(bytes[sizeof(int)..]) is var at && double.IsFinite(at)
            ? new ReplicaRun(BinaryPrimitives.ReadInt32BigEndian(bytes), at)
            : null;

    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    public static ImmutableArray<ReplicaRun> ReadAll(ReadOnlySpan<byte> bytes)
    {
        var runs = ImmutableArray.CreateBuilder<ReplicaRun>(bytes.Length / Bytes);
        for (; !bytes.IsEmpty; bytes = bytes[Bytes..])
            runs.Add(Read(bytes[..Math.Min(Bytes, bytes.Length)]) ?? throw new InvalidDataException("The run of a replica is malformed."));
        return runs.MoveToImmutable();
    }

    public static byte[] Write(params ReadOnlySpan<ReplicaRun> runs)
    {
        var bytes = new byte[runs.Length * Bytes];
        for (var i = 0; i < runs.Length; i++)
        {
            BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(i * Bytes), runs[i].Id);
            BinaryPrimitives.WriteDoubleBigEndian(bytes.AsSpan((i * Bytes) + sizeof(int)), runs[i].ChangedAt);
        }

        return bytes;
    }
}
