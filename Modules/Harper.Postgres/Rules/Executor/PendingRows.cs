using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>What a transaction has written to one table.</summary>
/// <param name="Rows">Each record as it will be, by the value of its key; null: it is deleted.</param>
/// <param name="Undeclared">What it has written to attributes without a type.</param>
internal sealed record PendingTable(ImmutableSortedDictionary<object, EncodedRecord?> Rows, ImmutableDictionary<string, Sorts> Undeclared)
{
    public static readonly PendingTable None = new(
        ImmutableSortedDictionary.Create<object, EncodedRecord?>(Comparer<object>.Create(SqlOrder.Compare)), ImmutableDictionary<string, Sorts>.Empty);

    public TableName Name { get; init; }

    /// <summary>A row was written under locks that hold only on this node, so another node may have changed the table since.</summary>
    public bool HasLocalLocks { get; init; }

    /// <summary>The transaction has updated or deleted a row.</summary>
    public bool HasUpdates { get; init; }

    /// <summary>For a list of a unique attribute's name and a value, the key of the record that got this value last.</summary>
    public ImmutableDictionary<object, object> Owners { get; init; } = ImmutableDictionary.Create<object, object>(SqlOrder.Equality);

    /// <summary>Of a declared table: each form that the transaction has given a row, so that constraints find rows by their values.</summary>
    public ImmutableList<RowForm> Forms { get; init; } = [];

    /// <summary>A cache over <see cref="Forms"/>, which all later states of the transaction share; null: there are none.</summary>
    public RecentRows? Recent { get; init; }

    /// <summary>The rows that an action has changed and that the caller may not see. <see cref="Rows"/> has them as deleted.</summary>
    public ImmutableDictionary<RecordKey, EncodedRecord> Unseen { get; init; } = [];

    /// <summary>The latest of <see cref="Forms"/> for each key.</summary>
    public IEnumerable<RowForm> LastForms() => Forms.Reverse().DistinctBy(form => form.Key).OrderBy(form => form.Key);

    public IEnumerable<string> UniqueColumns => Owners.Keys.Select(pair => (string)((object?[])pair)[0]!).Distinct();
}

/// <summary>The writes of a transaction before its commit. It is immutable, so a savepoint or a cursor simply keeps one.</summary>
internal sealed record PendingRows(ImmutableArray<PendingTable> Tables, ImmutableStack<(LocalWrite Write, RecordKey Sent)> Writes)
{
    public static readonly PendingRows None = new([], []);

    /// <summary>Beyond these a transaction stores its writes as intents (ADR 46).</summary>
    public const int BufferWrites = 10_000, BufferBytes = 12 << 20;

    /// <summary>About what the trees take for one write.</summary>
    private const int WriteBytes = 400;

    private readonly RareState _rare = new([], [], [], null, null);

    /// <summary>The first table that was written.</summary>
    public (DatabaseName Database, TableDefinition Table)? First { get; private init; }

    /// <inheritdoc cref="LockRequest.UncheckedTables"/>
    public ImmutableHashSet<string> UncheckedTables { get => _rare.Unchecked; init => _rare = _rare with { Unchecked = value }; }

    /// <summary>The tables to which a SECURITY DEFINER function has written rows that the session's user may not be allowed to see.</summary>
    public ImmutableHashSet<TableName> DefinerTables { get => _rare.Definer; init => _rare = _rare with { Definer = value }; }

    /// <summary>A table with a buffered row that has not passed the caller's policy, and that the commit checks again.</summary>
    public TableName? UnauthorizedTable { get => _rare.Unauthorized; init => _rare = _rare with { Unauthorized = value }; }

    /// <summary>The tables with a large load whose foreign keys are left to the leader.</summary>
    public ImmutableHashSet<string> LoadedTables { get => _rare.Loaded; init => _rare = _rare with { Loaded = value }; }

    /// <summary>What the transaction has changed of a schema; null: nothing.</summary>
    public (DatabaseName Database, PendingSchema Changes)? Schema { get => _rare.Schema; private init => _rare = _rare with { Schema = value }; }

    public int Count { get; private init; }

    public bool HasChanges => Count > 0 || Schema is not null;

    /// <summary>The memory that it takes.</summary>
    public long Bytes { get; private init; }

    /// <summary>Null if the session has none. They outlast the transaction, and count for none of the members above.</summary>
    public TemporaryObjects? Temporary { get; init; }

    public long BytesWithTemporary => Bytes + (Temporary?.Bytes ?? 0);

    public DeferredChecks Deferred { get; init; } = DeferredChecks.None;

    public OwnIntents? Intents => Schema?.Changes.Intents;

    /// <summary>The tables with buffered writes or with intents.</summary>
    public IEnumerable<TableName> WrittenTables => Tables.Select(table => table.Name).Union(Intents?.Targets ?? []);

    public static bool ExceedsBuffer(int writes, long bytes) => Threshold.BufferedWrites.IsExceeded(writes, BufferWrites) || bytes > BufferBytes;

    public PendingRows WithIntents(DatabaseName database, OwnIntents intents) => this with
    {
        Schema = (database, (Schema?.Changes ?? PendingSchema.None).With(intents)),
        First = First ?? (database, intents.Live[0] with { Name = intents.Targets.First() }),
    };

    public PendingRows WithoutBuffered(HashSet<TableName> tables)
    {
        var kept = Writes.Where(one => !tables.Contains(one.Write.Table)).Reverse().ToList();
        var bytes = kept.Sum(one => WriteBytes + (2L * one.Write.Value.Values.Length));
        var others = Tables.RemoveAll(table => tables.Contains(table.Name));
        return this with { Tables = others, Writes = ImmutableStack.CreateRange(kept), Count = kept.Count, Bytes = bytes };
    }

    /// <summary>Adds the writes in the order in which they were made.</summary>
    public void AddTo(WriteList list)
    {
        var nodes = new Stack<ImmutableStack<(LocalWrite Write, RecordKey Sent)>>(Count);
        for (var node = Writes; !node.IsEmpty; node = node.Pop()) nodes.Push(node);
        foreach (var node in nodes) list.Add(node.PeekRef().Write, node.PeekRef().Sent);
    }

    public PendingTable Of(PgTable table) => Of(table.Database, table.Definition.Name);

    public PendingTable Of(DatabaseName database, TableName table) =>
        Temporary?.RowsOf(database, table) ?? (IndexOf(table) is >= 0 and var index && First?.Database == database ? Tables[index] : PendingTable.None);

    /// <summary>Refuses a table that cannot be written in one commit with the others.</summary>
    public void Admit(PgTable table)
    {
        if (table.IsTemporary) return;
        if (Schema is not null && !table.Definition.HasLocks) throw BesideDefinition(table.Name);
        if ((Schema?.Database ?? First?.Database ?? table.Database) != table.Database) throw TwoDatabases();
        if (First is not var (_, first) || Schema is { Changes.IsEmpty: false }) return;
        var (one, other) = first.Allows(TableFeature.MixedTransaction) ? (table.Definition, first) : (first, table.Definition);
        if (!one.Allows(TableFeature.MixedTransaction) && other.Allows(TableFeature.MixedTransaction))
            throw PgError.Of(PgError.NotServedState, Exclusions.WordsOf(TableFeature.MixedTransaction, one.Name.Value, other.Name.Value));
    }

    /// <summary>Refuses a change of schema that cannot be one commit with the rest.</summary>
    public void AdmitDefinition(DatabaseName database)
    {
        if ((Schema?.Database ?? First?.Database ?? database) != database) throw TwoDatabases();
        if (First?.Table is { HasLocks: false } first) throw BesideDefinition(first.Name.Value);
    }

    /// <summary>Earlier writes have used the triggers and defaults of their time, so the leader must not take them for outdated.</summary>
    public PendingRows UnderFormOf(TableDeclaration before, TableDeclaration after)
    {
        var (former, form) = (before.FormWithDefaults(), after.FormWithDefaults());
        if (former == form) return this;
        var writes = Writes.Select(one => one.Write.Table.Value == before.Name && one.Write.Form == former ? (one.Write with { Form = form }, one.Sent) : one);
        return this with { Writes = ImmutableStack.CreateRange(writes.Reverse()) };
    }

    /// <summary>The same under another schema.</summary>
    /// <param name="folded">The tables that are dropped, emptied, or rewritten with their pending rows.</param>
    public PendingRows Under(DatabaseName database, PendingSchema changes, HashSet<TableName> folded)
    {
        if (Temporary?.Database != database) return UnderPermanent(database, changes, folded);
        changes = changes.Without(TemporaryObjects.Prefix, out var temporary);
        var next = this with { Temporary = Temporary.With(temporary).WithoutRowsOf(folded) };
        return Schema is null && changes.IsEmpty ? next : next.UnderPermanent(Schema?.Database ?? database, changes, folded);
    }

    /// <summary>What the session keeps for its next transaction.</summary>
    public PendingRows AfterCommit() => Temporary?.AfterCommit() is { } kept ? None with { Temporary = kept } : None;

    private PendingRows UnderPermanent(DatabaseName database, PendingSchema changes, HashSet<TableName> folded)
    {
        if (folded.Count == 0) return this with { Schema = (database, changes) };
        if (changes.Intents is { } intents) changes = changes.With(intents.Without(folded));
        return WithoutBuffered(folded) with { Schema = (database, changes) };
    }

    /// <param name="write">Its condition is judged on the stored record, so only the first write of a key keeps it.</param>
    /// <param name="isUnseen">The caller may not see the record as it will be.</param>
    public PendingRows With(PgTable table, object key, EncodedRecord? after, LocalWrite write, RecordKey sent, bool isUnseen = false)
    {
        if (table.IsTemporary)
        {
            if (!ReferenceEquals(Temporary?.Schema.Table(table.StoredName)?.Life, table.Definition.Declaration!.Life))
                throw PgError.Of("55006", $"a function has dropped, truncated or altered \"{table.Name}\" while this statement writes to it");
            return this with { Temporary = Temporary!.With(write.Table, key, new RowForm(write.Key, after)) };
        }

        var index = IndexOf(write.Table);
        var own = index < 0 ? PendingTable.None : Tables[index];
        var (isDeclared, undeclared, owners) = (table.Definition.Declaration is not null, own.Undeclared, own.Owners);
        for (var reader = new RecordReader(write.Value); !isDeclared && reader.MoveNext();)
            if (table.Definition.Find(reader.Name) is null or { Type: null or "Any", Assigned: AssignedTime.None })
                undeclared = undeclared.SetItem(reader.Name, undeclared.GetValueOrDefault(reader.Name) | ValueSample.SortOf(reader.Value));
        foreach (var attribute in table.Definition.Attributes)
            if (attribute.IsUnique && after is { } record) owners = owners.SetItem(new[] { attribute.Name, table.ValueOf(record, attribute.Name) }, key);
        var others = own.Rows.IsEmpty ? own.Rows : own.Rows.Remove(key);
        var next = own with
        {
            Name = write.Table,
            HasLocalLocks = own.HasLocalLocks || table.Definition.HasLocalConstraints,
            HasUpdates = own.HasUpdates || write.Mode != WriteMode.Insert,
            Rows = others.Add(key, isUnseen ? null : after),
            Undeclared = undeclared,
            Owners = owners,
            Forms = isDeclared ? own.Forms.Add(new RowForm(write.Key, after)) : own.Forms,
            Recent = own.Recent ?? (isDeclared ? new RecentRows() : null),
            Unseen = isUnseen ? own.Unseen.SetItem(write.Key, after!.Value) : own.Unseen.IsEmpty ? own.Unseen : own.Unseen.Remove(write.Key),
        };
        return this with
        {
            Tables = index < 0 ? Tables.Add(next) : Tables.SetItem(index, next),
            Writes = Writes.Push((others.Count < own.Rows.Count ? write with { Condition = null } : write, sent)),
            First = First ?? (table.Database, table.Definition),
            Count = Count + 1,
            Bytes = Bytes + WriteBytes + WriteIntents.SizeOf(write.Value) + (after?.Values.Length ?? 0),
        };
    }

    private int IndexOf(TableName table)
    {
        var index = Tables.Length - 1;
        while (index >= 0 && Tables[index].Name != table) index--;
        return index;
    }

    private static OperationError TwoDatabases() => PgError.NotServed("a transaction that writes to two databases", "commit between them");

    private static OperationError BesideDefinition(string table) => PgError.NotServed(
        $"a transaction that changes a schema and writes to \"{table}\"",
        "that table is eventually consistent, so commit between them, or give it constraints = local");

    /// <summary>What few statements change, so that each write need not copy it.</summary>
    private sealed record RareState(
        ImmutableHashSet<string> Unchecked, ImmutableHashSet<TableName> Definer, ImmutableHashSet<string> Loaded, TableName? Unauthorized,
        (DatabaseName Database, PendingSchema Changes)? Schema);
}
