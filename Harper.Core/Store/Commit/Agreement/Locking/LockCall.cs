using Harper.Core.Identity;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>A request to the leader for locks and for the read index of a database. A <see cref="LockGrant"/> answers it.</summary>
/// <remarks>It has the bytes of a <see cref="Proposal"/> without writes, so hubs and leaders of every release can read it.</remarks>
internal readonly record struct LockCall(DatabaseName Database, LockRequest Request)
{
    private static readonly byte[] Empty = Proposal.WithoutWrites(new DatabaseName(""), ProposalPurpose.Judge, []).Write().ToArray();

    /// <summary>What stands between the name of the database and the request.</summary>
    private static readonly byte[] NoWrites = [.. Empty.AsSpan(2), (byte)ProposalPurpose.Judge];

    public ReadOnlyMemory<byte> Write()
    {
        var to = new ByteBuilder(160).Byte(Empty[0]).Text(Database.Value).Bytes(NoWrites);
        Request.WriteTo(to);
        return to.WrittenMemory;
    }

    /// <summary>Returns null for any other proposal.</summary>
    public static LockCall? Read(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        if (parser.Byte() != Empty[0]) return null;
        var database = new DatabaseName(parser.Name());
        if (!bytes[parser.Position..].StartsWith(NoWrites)) return null;
        parser.Bytes(NoWrites.Length);
        var request = LockRequest.Read(ref parser);
        return request.HasWrites ? null : new LockCall(database, request);
    }
}
