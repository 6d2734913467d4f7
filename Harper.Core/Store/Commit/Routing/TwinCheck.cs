using System.Buffers;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Routing;

/// <summary>
/// Finds twins: rows of one key that name different holders, so that two nodes answer for the record. The question is a list of the <see cref="Arrivals"/> of
/// all nodes, and this is the answer of a node that has no twin of them.
/// </summary>
/// <param name="SureMs">For how long its arrivals have not been in doubt.</param>
/// <param name="ClearedMs">For how long no arrival has left the node's list.</param>
/// <param name="Own">The node's list, unless the question has brought one.</param>
internal sealed record TwinCheck(double SureMs, double ClearedMs, List<Arrival> Own)
{
    /// <summary>A passing row counts nowhere. A tombstone is a twin, since its record may have been counted before it went.</summary>
    public static bool FindsTwin(IReadView view, TableDefinition table, Layout layout, List<Arrival> arrivals) => arrivals.Exists(arrival =>
        view.ReadRow(table, arrival.Key) is { IsPassing: false } row && layout.HashOfHolders(arrival.Key, row) != arrival.Holders);

    public static ReadOnlyMemory<byte> Question(IEnumerable<Arrival> arrivals)
    {
        var bytes = new ArrayBufferWriter<byte>();
        Write(new StoredWriter(bytes), arrivals);
        return bytes.WrittenMemory;
    }

    /// <exception cref="InvalidDataException">The bytes are no arrivals.</exception>
    public static List<Arrival> ReadQuestion(ReadOnlyMemory<byte> bytes)
    {
        var (from, arrivals) = (new StoredReader(bytes), new List<Arrival>());
        while (!from.AtEnd) arrivals.Add(new Arrival(new RecordKey(from.Counted()), RoutingBytes.ReadId(ref from)));
        return arrivals;
    }

    /// <exception cref="InvalidDataException">The bytes are no such answer.</exception>
    public static TwinCheck Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        return new TwinCheck(from.Double(), from.Double(), ReadQuestion(from.Rest()));
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Double(SureMs);
        to.Double(ClearedMs);
        Write(to, Own);
        return bytes.WrittenMemory;
    }

    private static void Write(StoredWriter to, IEnumerable<Arrival> arrivals)
    {
        foreach (var (key, holders) in arrivals)
        {
            to.Counted(key.Span);
            RoutingBytes.WriteId(to, holders);
        }
    }
}
