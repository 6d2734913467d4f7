using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Routing;

/// <summary>What one node asks another about a routed table. The topic says how the body is read.</summary>
/// <param name="AtLeast">For each origin: the version that the answer should include. The node waits briefly for it.</param>
internal sealed record RoutedQuestion(byte Topic, NodeName Asker, ulong LayoutId, ImmutableDictionary<NodeName, double> AtLeast, ReadOnlyMemory<byte> Body)
{
    /// <exception cref="InvalidDataException">The bytes are no question.</exception>
    public static RoutedQuestion Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        return new RoutedQuestion(from.Byte(), new NodeName(from.Text()), RoutingBytes.ReadId(ref from), RoutingBytes.ReadVector(ref from), from.Rest());
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>(Body.Length + 128);
        var to = new StoredWriter(bytes);
        to.Byte(Topic);
        to.Text(Asker.Value);
        RoutingBytes.WriteId(to, LayoutId);
        RoutingBytes.Write(to, AtLeast);
        to.Bytes(Body.Span);
        return bytes.WrittenMemory;
    }
}

/// <summary>What a node says about itself with every answer, so that the asker can tell what the answer is worth.</summary>
/// <param name="Relied">See <see cref="TableRouting.Relied"/>.</param>
internal sealed record RoutedHeader(NodeName Node, string Life, ulong LayoutId, bool IsProven, bool IsBehind, ImmutableArray<Layout> Relied)
{
    /// <summary>Rises before and after the node drops rows. It begins anew when the node starts.</summary>
    public long Drops { get; init; }

    /// <summary>For how long the node has dropped no row of the table.</summary>
    public double QuietMs { get; init; } = double.PositiveInfinity;

    /// <summary>The node had come to <see cref="RoutedQuestion.AtLeast"/>.</summary>
    public bool HasReached { get; init; } = true;

    /// <summary>
    /// The node is cut off from a writer or has just been, so it does not answer for a row alone. Unlike one that is behind, it makes no reader wait.
    /// </summary>
    public bool IsReturning { get; init; }
}

internal sealed record RoutedAnswer(RoutedHeader Header, ReadOnlyMemory<byte> Body)
{
    private const int Proven = 1, Behind = 2, Reached = 4, AsAsked = 8, Returning = 16;

    /// <param name="asked">The layout that the question named.</param>
    /// <exception cref="InvalidDataException">The bytes are no answer.</exception>
    public static RoutedAnswer Read(ReadOnlyMemory<byte> bytes, NodeName node, Layout asked)
    {
        var from = new StoredReader(bytes);
        var flags = from.Number();
        var (life, id) = (flags & AsAsked) == 0 ? (from.Text(), RoutingBytes.ReadId(ref from))
            : asked.IndexOf(node) is >= 0 and var index ? (asked.Nodes[index].Life, asked.Id)
            : throw new InvalidDataException("The answer names a layout that its node is not in.");
        var header = new RoutedHeader(node, life, id, (flags & Proven) != 0, (flags & Behind) != 0, RoutingBytes.ReadLayouts(ref from, asked))
        {
            HasReached = (flags & Reached) != 0,
            IsReturning = (flags & Returning) != 0,
            Drops = (long)from.Double(),
            QuietMs = from.Double(),
        };
        return new RoutedAnswer(header, from.Rest());
    }

    /// <param name="asked">The id of the layout that the question named.</param>
    public ReadOnlyMemory<byte> Write(ulong asked)
    {
        var bytes = new ArrayBufferWriter<byte>(Body.Length + 128);
        var to = new StoredWriter(bytes);
        var isAsAsked = Header.LayoutId == asked && Header.Relied is [.., var last] && last.Id == asked && last.Has(Header.Node, Header.Life);
        to.Number((Header.IsProven ? Proven : 0) | (Header.IsBehind ? Behind : 0) | (Header.HasReached ? Reached : 0) | (isAsAsked ? AsAsked : 0)
            | (Header.IsReturning ? Returning : 0));
        if (!isAsAsked)
        {
            to.Text(Header.Life);
            RoutingBytes.WriteId(to, Header.LayoutId);
        }

        RoutingBytes.Write(to, Header.Relied, asked);
        to.Double(Header.Drops);
        to.Double(Header.QuietMs);
        to.Bytes(Body.Span);
        return bytes.WrittenMemory;
    }
}
