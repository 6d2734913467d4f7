using Harper.Actors.Resources;
using Harper.Host.Http.ContentTypes;

namespace Harper.Host.Http.Rest;

/// <summary>The content type of a WebSocket. A browser can set no headers there, so the path may name it: <c>/Mirror.msgpack</c>.</summary>
/// <param name="Path">The path without the ending that names the type.</param>
/// <param name="Read">Turns a message of the client into JSON; null: messages are text.</param>
internal sealed record SocketForm(ReadOnlyMemory<char> Path, RestType Type, Func<byte[], ReadOnlyMemory<byte>>? Read)
{
    /// <summary>A message is one value, so a list in it is no sequence of values as in an answer.</summary>
    private static readonly RestType MessagePack = RestType.Of("application/x-msgpack") with { Form = () => new MessagePackAnswer(asSequence: false) };

    /// <param name="accepted">The type if the path names none.</param>
    public static SocketForm Of(ReadOnlyMemory<char> path, RestType accepted, ResourceDirectory resources)
    {
        var dot = Math.Max(0, path.Span.LastIndexOf('.'));
        var named = path.Span[dot..] switch
        {
            ".msgpack" => new SocketForm(path[..dot], MessagePack, message => MessagePackBody.ToJson(message, exact: true)),
            ".cbor" => new SocketForm(path[..dot], RestType.Of("application/cbor"), message => CborBody.ToJson(message, exact: true)),
            _ => null,
        };
        // A table reads the endings of its keys by itself, and the ending may be part of a resource's name.
        var whole = named is null ? null : resources.Find(path.Span);
        var isTaken = whole is { HasParameters: false } && (whole.Path.Length >= dot || (whole is TableResource && path.Span[dot - 1] != '/'));
        return named is null || isTaken ? new SocketForm(path, accepted.Name == MessagePack.Name ? MessagePack : accepted, null) : named;
    }
}
