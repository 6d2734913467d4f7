using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Peers;

/// <summary>
/// The words on a socket that a leaf keeps ready at a hub, which cannot dial it. The leaf names its hubs, and the hub says <see cref="Kept"/>. When the hub
/// needs a socket to the leaf, both say <see cref="Turn"/>. From then on the socket counts as one that the hub has dialled, and the leaf opens the next.
/// </summary>
internal static class LeafLine
{
    /// <summary>Path on the replication port.</summary>
    public const string Path = "/leaf";

    public const byte Kept = 1, Turn = 2;

    /// <summary>How long either end waits for an answer.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static byte[] Greeting(ImmutableArray<NodeName> hubs) => JsonSerializer.SerializeToUtf8Bytes(Tree.ToField(hubs).Value);

    /// <summary>Empty: the message is no greeting.</summary>
    public static ImmutableArray<NodeName> HubsIn(ReadOnlyMemory<byte>? greeting)
    {
        if (greeting is not { Length: < 8192 } json) return [];
        try
        {
            using var document = JsonDocument.Parse(json);
            var hubs = Tree.HubsIn(document.RootElement);
            return hubs.All(hub => PeerAddress.IsNodeName(hub.Value)) ? hubs : [];
        }
        catch (JsonException)
        {
            return [];
        }
    }

    public static ValueTask SayAsync(IPeerSocket socket, byte word, CancellationToken cancellation) => socket.SendAsync(new[] { word }, cancellation);

    /// <summary>False: the socket has ended, or something else came.</summary>
    public static async Task<bool> HearsAsync(IPeerSocket socket, byte word, CancellationToken cancellation) =>
        await socket.ReceiveAsync(cancellation).ConfigureAwait(false) is { Length: 1 } message && message.Span[0] == word;
}
