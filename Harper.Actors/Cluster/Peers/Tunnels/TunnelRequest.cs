using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Peers.Tunnels;

/// <summary>The first message on a socket to a relay. The relay answers with one byte, or closes the socket with a reason.</summary>
/// <param name="TargetPath">The path on the target's replication port.</param>
internal sealed record TunnelRequest(NodeName Target, bool UsesTls, string TargetPath)
{
    /// <summary>Path on the replication port. A socket that closes without a request is a probe.</summary>
    public const string Path = "/tunnel";

    /// <summary>The relay's answers, which say at which of the target's addresses it has connected.</summary>
    public const byte OpenedPublic = 1, OpenedPrivate = 2;

    private const int MaxBytes = 2048;

    /// <exception cref="InvalidDataException">The message is no request.</exception>
    public static TunnelRequest Read(ReadOnlyMemory<byte> message)
    {
        if (message.Length > MaxBytes) throw new InvalidDataException("the request is too long");
        var from = new Unpacker(message);
        var target = from.Text();
        if (!PeerAddress.IsNodeName(target)) throw new InvalidDataException("the request names no node");
        return new TunnelRequest(new NodeName(target), from.Flag(), from.Text());
    }

    public ReadOnlyMemory<byte> Write() => new Packer().Text(Target.Value).Flag(UsesTls).Text(TargetPath).Packed;
}
