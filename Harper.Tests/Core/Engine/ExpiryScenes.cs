using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Dictionaries;
using Harper.Tests.Support;

namespace Harper.Tests.Core.Engine;

/// <summary>Three databases with one clock, and the ways by which rows get from one to another.</summary>
public abstract class ExpiryScenes : IDisposable
{
    protected const double Start = 1_764_000_000_000, Second = 1000, Day = 86_400_000;

    protected ExpiryScenes() => Pass(Start - A.Now);

    private protected TestDatabase A { get; } = new(self: new NodeName("a"));

    private protected TestDatabase B { get; } = new(self: new NodeName("b"));

    private protected TestDatabase C { get; } = new(self: new NodeName("c"));

    private protected TestDatabase[] All => [A, B, C];

    public void Dispose()
    {
        foreach (var node in All) node.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>The table as a schema file declares it. With <paramref name="hasField"/> its attribute <c>until</c> has <c>@expiresAt</c>.</summary>
    internal static CommitRequest.Schema Declaration(TableName table, double? seconds, bool hasField)
    {
        var until = new AttributeDefinition(0, "until", Assigned: hasField ? AssignedTime.ExpiresAt : AssignedTime.None);
        var spec = new TableSpec(table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true), until]) { ExpirationSeconds = seconds };
        return new CommitRequest.Schema([new SchemaEdit.EnsureTable(spec, Declared: true)]);
    }

    private protected static void Declare(TestDatabase node, double? seconds, bool hasField = false) =>
        node.Commit<CommitResult.SchemaChanged>(Declaration(TestDatabase.Dogs, seconds, hasField));

    protected void DeclareAll(double? seconds, bool hasField = false)
    {
        foreach (var node in All) Declare(node, seconds, hasField);
    }

    protected void Pass(double ms)
    {
        foreach (var node in All) node.Now += ms;
    }

    private protected static long Evict(TestDatabase node) => node.Commit<CommitResult.Maintained>(new CommitRequest.Evict(TestDatabase.Dogs, 100)).Count;

    /// <summary>Every member has confirmed everything until now.</summary>
    private protected static void Settle(TestDatabase node) => node.Commit(new CommitRequest.Settle(node.Now));

    /// <summary>Sends the changes that a node made itself, from its stored log and over the wire.</summary>
    private protected static void Stream(TestDatabase from, TestDatabase to)
    {
        foreach (var received in Sent(from, batches: true))
        {
            var transaction = new Transaction(received.Stamp, null, [.. received.Changes.Select(change => change.Change)]);
            to.Commit<CommitResult.Applied>(new CommitRequest.Remote(transaction, received.Previous, from.Name, FromOriginal: false, null));
        }
    }

    /// <param name="batches">False: as an original gets them.</param>
    private protected static List<ReceivedTransaction> Sent(TestDatabase from, bool batches)
    {
        var (outgoing, incoming) = (new OutgoingChanges(from.Name, batches, parts: true), new IncomingChanges(FrameLimits.Default));
        List<byte[]> messages = [outgoing.OriginMap([from.Name], [from.Name])];
        foreach (var logged in from.Log().Where(logged => logged.Stamp.Origin == from.Name)) outgoing.Append(logged, from.Engine.Catalog, null, messages);
        outgoing.Flush(messages);
        List<ReceivedTransaction> received = [];
        foreach (var message in messages)
        {
            if (message[0] >= 0x80) incoming.Learn(ControlFrameCodec.Decode(message, FrameLimits.Default));
            else incoming.Read(message, received);
        }

        return received;
    }

    private protected static void Copy(TestDatabase from, TestDatabase to)
    {
        using var view = from.Engine.OpenView(from.Now);
        var chunk = CopyWalk.Next(view, new CopyPlace(TestDatabase.Dogs, null), TableFilter.All, toOurs: true, int.MaxValue, long.MaxValue);
        to.Commit(new CommitRequest.CopyChunk(chunk.Changes, new(from.Name, Guid.NewGuid(), from.Engine.Positions.Through, 0, null, default, 0, 0, true)));
    }

    private protected static void Compare(TestDatabase left, TestDatabase right)
    {
        var (ofLeft, ofRight) = (RowsOf(left), RowsOf(right));
        left.Commit(ofRight);
        right.Commit(ofLeft);

        static CommitRequest.MergeRows RowsOf(TestDatabase node)
        {
            using var view = node.Engine.OpenView(node.Now);
            var rows = RowExchangeCodec.Read(TestDatabase.Dogs, RowExchangeCodec.Write(view, node.Table, null, null, int.MaxValue));
            return new(rows, node.Name) { Taken = RowHealing.Taken(node.Engine.Positions, 0, TestDatabase.Dogs) };
        }
    }
}
