using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>A client's transaction on its way from a node outside of a strict place to one inside, which becomes its origin.</summary>
internal sealed record PassedWrite(DatabaseName Database, CommitRequest.Local Request, ConfirmationWish Wish)
{
    public ReadOnlyMemory<byte> Write() => new ByteBuilder((int)Request.Bytes + 256)
        .Number(Wish.Nodes).Double(Wish.Timeout?.TotalMilliseconds ?? -1).Double(Request.Name?.NotAfter ?? 0)
        .Bytes(new Proposal(Database, [], Request).Write().Span).WrittenMemory;

    public static PassedWrite Read(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        var (nodes, timeout, notAfter) = ((int)parser.Number(), parser.Double(), parser.Double());
        var (database, _, request) = Proposal.Read(parser.Bytes(parser.Left), new ShapeCache(64));
        if (request.Name is { } name) request = request with { Name = name with { NotAfter = (long)notAfter } };
        return new PassedWrite(database, request, new ConfirmationWish(nodes, timeout < 0 ? null : TimeSpan.FromMilliseconds(timeout)));
    }
}

/// <summary>What became of a <see cref="PassedWrite"/>.</summary>
/// <param name="Keys">The keys that the node inside has counted, in the order of their writes.</param>
internal sealed record PassedOutcome(CommitResult.Written Written, ImmutableArray<RecordKey> Keys)
{
    public static ReadOnlyMemory<byte> Write(OperationError error) =>
        new ByteBuilder(128).Number(error.Status).Number(error.RetryAfterSeconds ?? 0).Text(error.Message).WrittenMemory;

    public ReadOnlyMemory<byte> Write()
    {
        var to = new ByteBuilder(128).Number(0).Number(Keys.Length);
        foreach (var key in Keys) to.Number(key.Length).Bytes(key.Span);
        return to.Bytes(new Verdict(Written.Stamp, Written).Write().Span).WrittenMemory;
    }

    /// <exception cref="OperationError">What the node inside has answered.</exception>
    public static PassedOutcome Read(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        if ((int)parser.Number() is > 0 and var status)
        {
            var retryAfter = (int)parser.Number();
            var message = parser.Name();
            throw status == 403
                ? OperationError.Forbidden(message) : new OperationError(status, message) { RetryAfterSeconds = retryAfter > 0 ? retryAfter : null };
        }

        var keys = ImmutableArray.CreateBuilder<RecordKey>(parser.Count());
        while (keys.Count < keys.Capacity) keys.Add(new RecordKey(parser.Bytes(parser.Number()).ToArray()));
        return new PassedOutcome((CommitResult.Written)Verdict.Read(parser.Bytes(parser.Left)).Result, keys.MoveToImmutable());
    }
}
