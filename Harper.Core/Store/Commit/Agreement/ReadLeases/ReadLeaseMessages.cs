using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>The numbers are sent.</summary>
internal enum ReadLeaseStep : byte
{
    /// <summary>Acknowledges the notices so far, and waits for the next <see cref="ReadLeaseNotice"/>.</summary>
    Watch,

    /// <summary>The answer is the number of the notice from which on the lease is valid, or 0 if it is refused.</summary>
    Renew,

    /// <summary>The holder has stopped using its lease, and never uses its id again.</summary>
    Release,
}

/// <summary>A message from a holder to the leader.</summary>
/// <param name="Epoch">Identifies the leader's term in which <paramref name="Seen"/> counts.</param>
internal sealed record ReadLeaseRequest(ReadLeaseStep Step, DatabaseName Database, NodeName Node, Guid Holder, Guid Epoch, long Seen)
{
    public ReadOnlyMemory<byte> Write() =>
        new ByteBuilder(96).Byte((byte)Step).Text(Database.Value).Text(Node.Value).Guid(Holder).Guid(Epoch).Number(Seen).WrittenMemory;

    public static ReadLeaseRequest Read(ReadOnlySpan<byte> bytes)
    {
        var from = new ByteParser(bytes);
        var step = (ReadLeaseStep)from.Index((int)ReadLeaseStep.Release + 1);
        return new(step, new DatabaseName(from.Name()), new NodeName(from.Name()), from.Guid(), from.Guid(), from.Number());
    }
}

/// <param name="IsInvalid">A write may be committed at any moment, so reads must ask the leader.</param>
/// <param name="Needs">Otherwise, a holder reads locally once it has this change.</param>
internal readonly record struct LeasedTable(TableName Name, bool IsInvalid, Stamp Needs);

/// <summary>The tables whose state has changed since the notice that a holder has seen. The schema table stands for all tables.</summary>
/// <param name="Generation">When it changes, the notice lists all leased tables, and the holder must catch up with the leader.</param>
internal sealed record ReadLeaseNotice(Guid Epoch, long Number, long Generation, ImmutableArray<LeasedTable> Tables)
{
    public ReadOnlyMemory<byte> Write()
    {
        var to = new ByteBuilder(64).Guid(Epoch).Number(Number).Number(Generation).Number(Tables.Length);
        foreach (var (name, isInvalid, needs) in Tables)
            to.Text(name.Value).Number(isInvalid ? 1 : 0).Double(needs.Version).Text(needs.Origin.Value);
        return to.WrittenMemory;
    }

    public static ReadLeaseNotice Read(ReadOnlySpan<byte> bytes)
    {
        var from = new ByteParser(bytes);
        var (epoch, number, generation) = (from.Guid(), from.Number(), from.Number());
        var tables = ImmutableArray.CreateBuilder<LeasedTable>(from.Count());
        while (tables.Count < tables.Capacity)
            tables.Add(new LeasedTable(new TableName(from.Name()), from.Number() != 0, new Stamp(from.Double(), new NodeName(from.Text()!))));
        return new ReadLeaseNotice(epoch, number, generation, tables.MoveToImmutable());
    }
}
