using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Agreement;

/// <summary>
/// An entry of the log of the consensus: the finished transactions of one round. It counts only if <paramref name="Basis"/> is the last change that was decided
/// for its database, so nothing that was judged against an older state ever takes effect (rule 39).
/// </summary>
/// <param name="Last">The stamp of its last transaction. An origin other than that of the basis begins here, with the version 0.</param>
/// <param name="Group">The group of voters in which it was made.</param>
/// <param name="Since">The latest time from which on a table of its changes is agreed, as the leader knew it.</param>
internal sealed record Decision(DatabaseName Database, Stamp Basis, Stamp Last, string Group, double Since)
{
    private const byte Format = 1;

    /// <summary>Stands among the names for <see cref="Time"/>. No write has it, so older nodes keep it without effect.</summary>
    private const string TimeName = "/time";

    private const int MaxBufferBytes = 64 << 10;

    [ThreadStatic]
    private static ByteBuilder? _buffer;

    public ReadOnlyMemory<byte> Bytes { get; private init; }

    /// <summary>Default unless this node has encoded the entry, and so need not decode it.</summary>
    public ImmutableArray<Transaction> Transactions { get; init; }

    /// <summary>Where the transactions begin in <see cref="Bytes"/>.</summary>
    private int BodyAt { get; init; }

    /// <summary>The verdicts on the named writes of the round.</summary>
    public ImmutableArray<NamedVerdict> Names { get; init; } = [];

    /// <summary>The tables that end with this decision. In a snapshot: all that have ended.</summary>
    public ImmutableArray<TableDrop> Drops { get; init; } = [];

    /// <summary>The time of the cluster in a round with repeats, which <see cref="Last"/> does not give if nothing is written; 0: not stated.</summary>
    public long Time { get; init; }

    /// <summary>In a snapshot: it leaves out verdicts on writes that began up to this time.</summary>
    public long Forgotten { get; init; }

    /// <summary>The version of the origin's transaction before the first one here.</summary>
    public double Previous => Basis.Origin == Last.Origin ? Basis.Version : 0;

    /// <summary>For an entry that this node has encoded. It includes what cascades have changed. The schema table stands for all tables.</summary>
    public IEnumerable<TableName> ChangedTables() => !Drops.IsEmpty || Last.Origin != Basis.Origin
        ? [HiddenTables.Schema]
        : Transactions.SelectMany(each => each.Changes).Where(change => change.Kind != ChangeKind.Message).Select(change => change.Table);

    public Decision With(ImmutableArray<Transaction> transactions)
    {
        var to = (_buffer ??= new ByteBuilder(1024)).Clear().Byte(Format).Text(Database.Value).Text(Basis.Origin.Value).Double(Basis.Version);
        to.Text(Last.Origin.Value).Double(Last.Version).Text(Group).Double(Since).Number(Forgotten).Number(Names.Length + Drops.Length + (Time > 0 ? 1 : 0));
        if (Time > 0) WriteName.Write(to, new WriteName(TimeName, Time, IsInDoubt: false)).Number(0);
        foreach (var drop in Drops) WriteName.Write(to, new WriteName(drop.Text, 0, IsInDoubt: true)).Number(0);
        foreach (var (name, verdict) in Names) WriteName.Write(to, name).Number(verdict.Length).Bytes(verdict.Span);
        var bodyAt = to.Length;
        foreach (var transaction in transactions) QuarantineCodec.WriteTransaction(to, transaction);

        // A large entry takes the buffer with it.
        if (to.Length > MaxBufferBytes) _buffer = null;
        return this with { Bytes = _buffer is null ? to.WrittenMemory : to.Written.ToArray(), BodyAt = bodyAt, Transactions = transactions };
    }

    public static DatabaseName DatabaseOf(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        return ReadDatabase(ref parser);
    }

    public static Decision Read(ReadOnlyMemory<byte> bytes, ShapeCache? shapes = null)
    {
        var parser = new ByteParser(bytes.Span);
        var texts = new NamedShapes(shapes);
        var (database, basis, last) = (ReadDatabase(ref parser), ReadStamp(ref parser, texts), ReadStamp(ref parser, texts));
        var (group, since, forgotten) = (texts.ReadName(ref parser), parser.Double(), parser.Number());
        var names = ImmutableArray.CreateBuilder<NamedVerdict>(parser.Count());
        var (time, drops) = (0L, ImmutableArray<TableDrop>.Empty);
        for (var left = names.Capacity; left > 0; left--)
        {
            var named = new NamedVerdict(WriteName.Read(ref parser)!, parser.Bytes(parser.Number()).ToArray());
            if (!named.Verdict.IsEmpty) names.Add(named);
            else if (named.Name.Text == TimeName) time = named.Name.Began;
            else if (TableDrop.Parse(named.Name.Text) is { } drop) drops = drops.Add(drop);
            else names.Add(named);
        }

        return new Decision(database, basis, last, group, since)
        {
            Bytes = bytes,
            BodyAt = parser.Position,
            Names = names.DrainToImmutable(),
            Drops = drops,
            Time = time,
            Forgotten = forgotten,
        };
    }

    /// <summary>The commits that bring a database from its version of the origin to the end of this decision; null: it lacks one of the tables.</summary>
    public List<CommitRequest.Remote>? CommitsFor(DatabaseCatalog catalog, double through, ShapeCache? shapes = null)
    {
        HashSet<TableName>? declared = null;
        var transactions = Transactions.IsDefault ? ReadTransactions(shapes) : Transactions;
        var (commits, previous) = (new List<CommitRequest.Remote>(transactions.Length), Previous);
        foreach (var transaction in transactions)
        {
            if (transaction.Stamp.Version > through)
            {
                if (transaction.Changes is [var first, ..] && first.Table == HiddenTables.Schema)
                    (declared ??= []).UnionWith(SchemaRow.TablesIn(transaction.Changes));
                foreach (ref readonly var change in transaction.Changes.AsSpan())
                    if (!Fits(catalog, change, transaction.Stamp.Version) && declared?.Contains(change.Table) != true) return null;
                commits.Add(new CommitRequest.Remote(transaction, previous, Last.Origin, FromOriginal: false, null)
                {
                    Bytes = Bytes.Length / transactions.Length,
                    IsInAgreedLog = true,
                });
            }

            previous = transaction.Stamp.Version;
        }

        return commits;
    }

    /// <summary>
    /// A change for a table that was dropped here is passed over by the writer. One for a table that this node has not heard of must wait for its definition.
    /// So must one for a younger table of the same name, since the log is read again after a start, and its database may have been dropped meanwhile.
    /// </summary>
    private bool Fits(DatabaseCatalog catalog, in Change change, double version) => catalog.Find(change.Table) is { } table
        ? change.Kind == ChangeKind.Message || version < table.Began || table.Declaration is not null || (table.IsAgreed && table.AgreedSince <= Since)
        : HiddenTables.Has(change.Table)
            || (catalog.Dropped.TryGetValue(change.Table, out var dropped) && !(dropped.IsEndedByDecision && version > dropped.DroppedUpTo));

    private ImmutableArray<Transaction> ReadTransactions(ShapeCache? shapes)
    {
        var transactions = ImmutableArray.CreateBuilder<Transaction>(Names.Length);
        for (var parser = new ByteParser(Bytes.Span[BodyAt..]); parser.Left > 0;) transactions.Add(QuarantineCodec.ReadTransaction(ref parser, shapes));
        return transactions.DrainToImmutable();
    }

    private static DatabaseName ReadDatabase(ref ByteParser parser) => parser.Byte() == Format
        ? new DatabaseName(parser.Name())
        : throw new StoreException(StoreFault.UnknownFormat, "a decision was made by a later version of this program");

    private static Stamp ReadStamp(ref ByteParser parser, NamedShapes texts)
    {
        var origin = new NodeName(texts.ReadText(ref parser)!);
        return new Stamp(parser.Double(), origin);
    }
}
