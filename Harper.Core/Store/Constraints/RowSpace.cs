using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

internal readonly record struct KeyedRow(RecordKey Key, EncodedRecord Record);

/// <summary>An intent table as a constraint check meets it (ADR 46).</summary>
/// <param name="Blocks">It belongs to another transaction, whose outcome a check that depends on its rows must await.</param>
internal readonly record struct IntentTable(TableDefinition Table, bool Blocks);

/// <summary>What a write has done to a row.</summary>
/// <param name="Key">That of <paramref name="After"/>, if the write has given the row another one.</param>
/// <param name="Before">Null: the row is new.</param>
/// <param name="After">Null: it is deleted.</param>
internal sealed record RowChange(TableDefinition Table, RecordKey Key, EncodedRecord? Before, EncodedRecord? After)
{
    /// <summary>The key that the row had; null: it has kept its key.</summary>
    public RecordKey? MovedFrom { get; init; }
}

/// <summary>
/// The rows of one database as a transaction has left them so far, also those that are hidden from its caller. The leader's writer has one such view, and a
/// session of SQL another, so that both judge by the same code.
/// </summary>
internal abstract class RowSpace
{
    /// <summary>For lookups that no index serves: the keys of all stored rows, by the hash of their values.</summary>
    private Dictionary<(int Table, string Recipe), ILookup<int, RecordKey>>? _scanned;

    public abstract DatabaseName Database { get; }

    public abstract DatabaseSchema Schema { get; }

    public abstract IExpressions Expressions { get; }

    /// <summary>For the rows that a statement writes. Null in the writer, where all expressions share one budget.</summary>
    public virtual IExpressions? BudgetedExpressions => null;

    /// <summary>A session computes defaults with its own zone and user.</summary>
    public virtual IExpressions Defaults => Expressions;

    /// <summary>A lookup may return a row more than once, and so needs no memory for the rows that it has returned.</summary>
    public bool MayRepeatRows { get; set; }

    public abstract TableDefinition? Table(string name);

    /// <summary>Null: there is no such row now.</summary>
    public abstract EncodedRecord? Read(TableDefinition table, RecordKey key);

    /// <summary>The committed row, without the transaction's own writes.</summary>
    public abstract EncodedRecord? Committed(TableDefinition table, RecordKey key);

    /// <summary>False: this node has only some of its rows, so only the leader can say that one is missing.</summary>
    public virtual bool HasAll(TableDefinition table) => true;

    /// <summary>Whether a row that has just been read will expire.</summary>
    public virtual bool Expires(TableDefinition table, RecordKey key) => false;

    /// <summary>Whether the transaction has only inserted into the table, and holds the locks on the unique values of those rows.</summary>
    public virtual bool HasOnlyInserted(TableDefinition table) => false;

    /// <summary>The next value of a sequence, for a default.</summary>
    public abstract long Next(string sequence);

    public static RecordKey KeyOf(TableDefinition table, ReadOnlyMemory<byte> value)
    {
        try
        {
            var type = table.KeyType;
            return NeedsNoCast(new ValueReader(value.Span), type) ? KeyCodec.FromValue(value.Span) : KeyName.Of(value.Span, type).Key;
        }
        catch (KeyFormatException error)
        {
            throw new Operations.OperationError(400, error.Message) { Sql = ("54000", null) };
        }

        static bool NeedsNoCast(ValueReader key, string? type) => !key.AtEnd && type switch
        {
            "Int" or "Long" or "BigInt" => key.Kind == ValueKind.Number && Math.Abs(key.ReadNumber()) < Json.JsonNumber.FirstInexact,
            "String" => key.Kind == ValueKind.Text,
            _ => false,
        };
    }

    public static byte[] ValueOf(TableDefinition table, RecordKey key)
    {
        var value = new RecordBuffer(32);
        KeyName.WriteValue(key, table.KeyType, value);
        return value.Written.ToArray();
    }

    /// <summary>The rows that have these values now. Null equals null here.</summary>
    /// <param name="isParent">The caller only depends on a row keeping these values.</param>
    public IEnumerable<KeyedRow> Find(TableDefinition table, RowLookup lookup, ReadOnlyMemory<byte>[] values, bool isParent = false, RecordKey? except = null)
    {
        var intents = IntentsOn(table);
        RecordKey? first = null;
        HashSet<RecordKey>? others = null;
        for (var source = -1; source < intents.Length; source++)
        {
            if (source >= 0 && intents[source].Blocks) continue;
            foreach (var key in Candidates(source >= 0 ? intents[source].Table : intents is [] ? table : WithoutIntents(table), lookup, values))
            {
                if (key == except) continue;
                if (first is null) first = key;
                else if (!MayRepeatRows && (key == first || !(others ??= []).Add(key))) continue;
                if (Read(table, key) is not { } row || !Matches(row, lookup, values)) continue;

                // As with FOR KEY SHARE, an update that keeps the referenced values does not block a new child.
                foreach (var (other, blocks) in intents)
                    if (blocks && Read(other, key) is { } intent && !(isParent && Matches(intent, lookup, values))) throw IntentConflict.Error(other.Name);
                yield return new KeyedRow(key, row);
            }
        }

        foreach (var (other, blocks) in intents)
        {
            foreach (var key in blocks ? Candidates(other, lookup, values) : [])
                if (Read(other, key) is { } intent && Matches(intent, lookup, values)) throw IntentConflict.Error(other.Name);
        }
    }

    /// <summary>The first such row among those that the transaction has written.</summary>
    public KeyedRow? FindWritten(TableDefinition table, RowLookup lookup, ReadOnlyMemory<byte>[] values, RecordKey? except = null)
    {
        var (forms, recent) = Written(table);
        foreach (var key in recent.Candidates(forms, lookup, lookup.IdentityOf(values), Expressions))
            if (key != except && Read(table, key) is { } row && Matches(row, lookup, values)) return new KeyedRow(key, row);
        return null;
    }

    /// <inheritdoc cref="Indexed"/>
    public IEnumerable<RecordKey> FindIndexed(TableDefinition table, AttributeDefinition attribute, RecordKey value) =>
        Indexed(table, attribute, value.Span.ToArray());

    /// <summary>The scan that validates a constraint. Only the writer pauses and resumes scans.</summary>
    /// <param name="parent">The other table of a foreign key.</param>
    public virtual ConstraintScan ScanOf(TableDefinition table, string constraint, TableDefinition? parent = null) => new();

    /// <summary>The rows that a scan has left. Each record is valid until the next one is asked for.</summary>
    public IEnumerable<KeyedRow> All(TableDefinition table, ConstraintScan scan)
    {
        if (scan.IsComplete) yield break;
        var written = Written(table).Forms.Select(form => form.Key).ToHashSet();
        foreach (var row in StoredFrom(table, scan.NextKey))
        {
            if (!scan.MayRead(row.Record.Values.Length))
            {
                scan.NextKey = row.Key.Span.ToArray();
                throw IndexNotReady.Validating(table);
            }

            if (!written.Contains(row.Key)) yield return row;
        }

        foreach (var key in written.Order())
            if (Read(table, key) is { } row) yield return new KeyedRow(key, row);
        scan.IsComplete = true;
    }

    /// <summary>How the entries of a value begin in the index of an attribute.</summary>
    protected static byte[] PrefixOf(TableDefinition table, AttributeDefinition attribute, ReadOnlyMemory<byte> value)
    {
        var prefix = new ByteBuilder(64);
        StoreKeys.IndexStart(prefix, table.Id, attribute.Id);
        IndexKeys.Escape(prefix, IndexKeys.Cut(value.Span));
        return prefix.UInt16(0).Written.ToArray();
    }

    protected static IEnumerable<RecordKey> KeysBehind(byte[] prefix, Func<IStoreCursor> open)
    {
        using var cursor = open();
        for (cursor.SeekPrefix(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            yield return new RecordKey(cursor.Key[prefix.Length..].ToArray());
    }

    protected virtual IntentTable[] IntentsOn(TableDefinition table) => [];

    /// <summary>The definition under which the table's own rows and indexes are read.</summary>
    protected virtual TableDefinition WithoutIntents(TableDefinition table) => table;

    /// <summary>The table without the indexes that are still being built. The definitions of a catalog are like that already.</summary>
    protected virtual TableDefinition WithCompleteIndexes(TableDefinition table) => table;

    /// <summary>Called when only an incomplete index would serve a lookup.</summary>
    /// <returns>True: the request can be retried later, which is cheaper than a scan.</returns>
    protected virtual bool OnIncompleteIndex(TableDefinition table) => false;

    /// <summary>All forms that rows have had since the stored indexes were written.</summary>
    protected abstract (IReadOnlyList<RowForm> Forms, RecentRows Index) Written(TableDefinition table);

    /// <summary>The rows without what is <see cref="Written"/>.</summary>
    protected abstract IEnumerable<KeyedRow> Stored(TableDefinition table);

    /// <summary>Must be overridden together with <see cref="ScanOf"/>. A scan that never pauses starts at the first row.</summary>
    protected virtual IEnumerable<KeyedRow> StoredFrom(TableDefinition table, byte[] firstKey) => Stored(table);

    /// <summary>The keys of the stored rows that may have a value, which is given in the form of a key.</summary>
    protected abstract IEnumerable<RecordKey> Indexed(TableDefinition table, AttributeDefinition attribute, ReadOnlyMemory<byte> value);

    /// <summary>The keys of the entries of a declared index that begin so; null: such indexes cannot be read here.</summary>
    protected abstract IEnumerable<RecordKey>? Entries(TableDefinition table, byte[] prefix);

    private bool Matches(in EncodedRecord row, RowLookup lookup, ReadOnlyMemory<byte>[] values) =>
        !WriteIntents.IsDeletion(row) && (lookup.HasSameBytes(row, values) || lookup.IdentityOf(row, Expressions) == lookup.IdentityOf(values));

    private IEnumerable<RecordKey> Candidates(TableDefinition table, RowLookup lookup, ReadOnlyMemory<byte>[] values)
    {
        if (lookup.PlaceOf(table.PrimaryKey) is >= 0 and var ofKey)
            return StoredValues.IsNull(values[ofKey]) || values[ofKey].Length > RecordKey.MaxBytes ? [] : [KeyOf(table, values[ofKey])];
        var (forms, recent) = Written(table);
        var readable = WithCompleteIndexes(table);
        var stored = ByIndex(readable);
        if (stored is null && !readable.Builds.IsEmpty && ByIndex(readable.WithAllIndexes) is not null)
        {
            var mayWait = OnIncompleteIndex(table);
            stored = ByIndex(WithCompleteIndexes(table));
            if (stored is null && mayWait) throw IndexNotReady.Error(table);
        }

        stored ??= ByScan(table, lookup, lookup.IdentityOf(values));
        return forms.Count == 0 ? stored : recent.Candidates(forms, lookup, lookup.IdentityOf(values), Expressions).Concat(stored);

        IEnumerable<RecordKey>? ByIndex(TableDefinition indexed) => ByDeclaredIndex(indexed, lookup, values) ?? ByAttribute(indexed, lookup, values);
    }

    private IEnumerable<RecordKey>? ByDeclaredIndex(TableDefinition table, RowLookup lookup, ReadOnlyMemory<byte>[] values)
    {
        if (IndexFor(table, lookup) is not { } index) return null;
        var prefix = new ByteBuilder(64);
        StoreKeys.IndexStart(prefix, DeclaredIndex.SpaceOf(table.Id), index.Id);
        if (RowLookup.IsOfDigests(index))
        {
            var odd = Entries(table, [.. prefix.Written, .. DeclaredIndex.Odd]);
            return Entries(table, RowLookup.AppendDigest(prefix, lookup.IdentityOf(values)).Written.ToArray())?.Concat(odd!);
        }

        var (start, scratch) = (prefix.Length, new ByteBuilder(32));
        foreach (var name in index.Attributes)
        {
            if (!DeclaredEntries.TryWriteValue(prefix, values[lookup.PlaceOf(name)].Span, scratch))
                return Entries(table, [.. prefix.Slice(0, start), .. DeclaredIndex.Odd]);
        }

        return Entries(table, prefix.Written.ToArray());
    }

    /// <summary>The lookup's own index of digests, or else the index that has the most of its columns and no others.</summary>
    private static DeclaredIndex? IndexFor(TableDefinition table, RowLookup lookup)
    {
        DeclaredIndex? best = null;
        foreach (var index in table.Indexes)
        {
            if (index is not { Id: > 0, IsOfWords: false }) continue;
            if (index.Recipe == lookup.Recipe) return index;
            var isBetter = best is null || index.Attributes.Length > best.Attributes.Length;
            foreach (var name in index.Attributes) isBetter = isBetter && lookup.PlaceOf(name) >= 0;
            if (isBetter) best = index;
        }

        return best;
    }

    private IEnumerable<RecordKey>? ByAttribute(TableDefinition table, RowLookup lookup, ReadOnlyMemory<byte>[] values)
    {
        var key = new ByteBuilder(32);
        for (var place = 0; place < values.Length; place++)
        {
            if (!RowLookup.IsIndexable(lookup.Types[place]) || table.Find(lookup.Parts[place].Column!) is not { Indexed: true } attribute) continue;
            if (!StoredValues.IsNull(values[place]) && KeyCodec.FromValue(values[place].Span, key)) return Indexed(table, attribute, key.WrittenMemory);
        }

        return null;
    }

    private IEnumerable<RecordKey> ByScan(TableDefinition table, RowLookup lookup, RecordKey identity)
    {
        if (!(_scanned ??= []).TryGetValue((table.Id, lookup.Recipe), out var keys))
        {
            _scanned[(table.Id, lookup.Recipe)] = keys = Stored(table).ToLookup(
                row => lookup.IdentityOf(row.Record, Expressions).GetHashCode(), row => new RecordKey(row.Key.Span.ToArray()));
        }

        return keys[identity.GetHashCode()];
    }
}
