using System.Buffers;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>Asks a peer for its reports on the spread tables of a database. While nothing changes, the answer is empty.</summary>
/// <param name="Known">The hash of the last answer that the asker got; 0: none.</param>
/// <param name="News">Changes when the asker has something to tell, so that the peer asks back at once.</param>
internal readonly record struct RoutingPoll(ulong Known, ulong News)
{
    public static RoutingPoll Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        return new RoutingPoll(RoutingBytes.ReadId(ref from), RoutingBytes.ReadId(ref from));
    }

    public static ulong HashOf(ReadOnlyMemory<byte> answer) => StableHash.Of(answer.Span) | 1;

    /// <exception cref="InvalidDataException">The bytes are no answer.</exception>
    public static (List<SharedTable> Tables, List<RoutingReport> Reports) ReadAnswer(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        var (tables, reports) = (HolderAnswer.ReadTables(from.Counted()), new List<RoutingReport>());
        while (!from.AtEnd) reports.Add(RoutingReport.Read(from.Counted()));
        return (tables, reports);
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>(16);
        RoutingBytes.WriteId(new StoredWriter(bytes), Known);
        RoutingBytes.WriteId(new StoredWriter(bytes), News);
        return bytes.WrittenMemory;
    }

    public ReadOnlyMemory<byte> Answer(IEnumerable<SharedTable> tables, IEnumerable<RoutingReport> reports)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Counted(HolderAnswer.Of(tables).Span);
        foreach (var report in reports) to.Counted(report.Write().Span);
        return HashOf(bytes.WrittenMemory) == Known ? default : bytes.WrittenMemory;
    }
}
