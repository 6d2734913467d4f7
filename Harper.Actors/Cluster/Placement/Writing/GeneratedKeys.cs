using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Transactions;

namespace Harper.Actors.Operations.Data;

/// <summary>
/// Generates keys for records that have none: GUIDs where the key is a String or ID, else increasing integers from this node's own range (R-DAT-05). The
/// committer refuses a counted key that is taken, and stores the greatest one, after which the counter goes on at the next start. Over a drop or a
/// restore it goes on after the <see cref="UsedKeys"/>.
/// </summary>
public sealed class GeneratedKeys(IDatabaseDirectory databases, NodeName self)
{
    private const int MostTries = 100;

    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(200);
    private static readonly TableName Nodes = new("hdb_nodes");
    private readonly ConcurrentDictionary<(Guid Table, bool IsNarrow), Counter> _counters = new();
    private readonly ConditionalWeakTable<IDatabaseHandle, HiddenKeys> _hidden = [];
    private readonly ClusterNames _names = new(databases);

    public IKeySource For(IDatabaseHandle database, TableDefinition table)
    {
        if (table is { Declaration: not null, PrimaryKey: TableDeclaration.HiddenKey }) return Hidden(database);
        if (table.Declaration?.Find(table.PrimaryKey) is { NeedsComputedKey: true } column) return new ComputedKeys(database, table, column);
        var type = table.Find(table.PrimaryKey)?.Type;
        if (type is "String" or "ID") return GuidKeys.Instance;
        var counter = _counters.GetOrAdd((table.Incarnation, type == "Int"), static (name, with) => new Counter(with.Owner, with.Name, name.IsNarrow), (Owner: this, table.Name));
        counter.Database = database;
        return counter;
    }

    internal HiddenKeys Hidden(IDatabaseHandle database) => _hidden.GetValue(database, static its => new HiddenKeys(its));

    /// <summary>Replaces the counted keys that a stored row has, or that another write of the list names. False: there were none.</summary>
    internal bool ReplaceTaken(IDatabaseHandle database, WriteList writes)
    {
        var places = Enumerable.Range(0, writes.Count).ToLookup(index => writes[index].KeyOrigin == KeyOrigin.Counted);
        var named = places[false].Select(index => (writes[index].Table, writes[index].Key)).ToHashSet();
        var hasMoved = false;
        using var view = database.OpenView();
        foreach (var ofTable in places[true].GroupBy(index => writes[index].Table))
        {
            if (view.Catalog.Find(ofTable.Key) is not { } table) continue;
            var keys = For(database, table);
            (keys as ICountedKeys)?.LookAgain();
            foreach (var index in ofTable)
            {
                var key = writes[index].Key;
                while (named.Contains((table.Name, key)) || view.ReadRow(table, key) is not null) key = keys.Next();
                if (key == writes[index].Key) continue;
                writes.Replace(index, TableEncoder.Of(table).WithKey(writes[index], key));
                hasMoved = true;
            }
        }
        return hasMoved;
    }

    /// <summary>Runs a drop, and stores the greatest keys that go with it where they outlast the database and this node.</summary>
    /// <param name="table">Null: the whole database is dropped.</param>
    internal async Task<T> KeepOverAsync<T>(IDatabaseHandle database, TableName? table, Func<Task<T>> drop)
    {
        var used = UsedKeys.None.With(Marks().Concat(GreatestInRows(database, table)));

        // On a full disk only the drop can make room for the keys.
        if (await NoteAsync(used).ConfigureAwait(false) is { Reason: not (CommitRejection.NoRoom or CommitRejection.StoreFailed) } refused)
            throw WriteResult.ErrorOf(refused);
        var outcome = await drop().ConfigureAwait(false);

        // Writes went on until the drop.
        used = used.With(Marks());
        for (var tries = 1; await NoteAsync(used).ConfigureAwait(false) is { } rejected; tries++)
        {
            if (tries == MostTries)
                throw new OperationError(507, $"The drop is done, but its generated keys could not be stored, and may be given again: {rejected.Message}");
            await Task.Delay(BetweenTries).ConfigureAwait(false);
        }

        return outcome;

        IEnumerable<UsedKey> Marks() => database.Engine.GeneratedKeys(database.Now).Where(key => table is not { } only || key.Table == only.Value);
    }

    /// <summary>Whether the counter of a routed table has heard from a holder of every record since the start.</summary>
    internal bool KnowsGreatest(TableDefinition table) => Find(table) is { } counter && counter.Asked == Range(counter.IsNarrow);

    /// <summary>Moves the counter of a routed table beyond the keys that other nodes hold. Returns the first key that is beyond them.</summary>
    internal async Task<double> AskForGreatestAsync(RoutedTable routed, TableDefinition table, CancellationToken cancellation)
    {
        if (Find(table) is not { } counter) return 0;
        var range = Range(counter.IsNarrow);
        var (next, isComplete) = await GreatestKeys.AskAsync(routed, range, cancellation).ConfigureAwait(false);
        counter.Pass(range, next, isComplete);
        return next;
    }

    /// <summary>
    /// The rows show the keys of which no mark is stored: those of an earlier version, and those that came back from peers. The top sixteenth of the range
    /// does not count, so that a record that was put there by hand leaves keys to generate.
    /// </summary>
    internal static double AfterGreatest(IReadView view, TableDefinition table, KeyRange range)
    {
        var ceiling = range.Last - Math.Floor((range.Last - range.First) / 16);
        var next = range.First;
        using (var living = view.Scan(table, KeyCodec.FromNumber(ceiling), descending: true))
            if (living.MoveNext() && NumberOf(living.Current.Key) is var greatest && greatest < ceiling) next = Math.Max(next, Math.Floor(greatest) + 1);
        using var gone = view.ScanRows(table, KeyCodec.FromNumber(next - 1));
        while (gone.MoveNext() && NumberOf(gone.Key) is var key && key < ceiling) next = Math.Max(next, Math.Floor(key) + 1);
        return next;
    }

    /// <summary>The number that a key is, or begins with; infinity for a text, which comes after all numbers.</summary>
    internal static double NumberOf(RecordKey key)
    {
        var reader = new OrderedKeyReader(key.Span);
        return !reader.MoveNext() || reader.Kind is KeyElementKind.Null or KeyElementKind.Boolean ? 0
            : reader.Kind == KeyElementKind.Number ? reader.Number : double.PositiveInfinity;
    }

    /// <summary>Returns the rejection, if there is one.</summary>
    private async Task<CommitResult.Rejected?> NoteAsync(UsedKeys used) =>
        used.All.IsEmpty || databases.Find(DatabaseName.System) is not { } system ? null
            : await system.CommitAsync(new CommitRequest.Schema([new SchemaEdit.NoteUsedKeys(used)])).ConfigureAwait(false) as CommitResult.Rejected;

    /// <summary>The rows also show the keys of a member that is away, and that may come back without its disk.</summary>
    private List<UsedKey> GreatestInRows(IDatabaseHandle database, TableName? only)
    {
        var (names, found) = (_names.Read(), new List<UsedKey>());
        try
        {
            using var view = database.OpenView();
            found.AddRange(
                from table in view.Catalog.Tables.Values
                where (only is null || table.Name == only) && table.KeyType is not ("String" or "ID")
                from node in names.Append(self).Distinct()
                let range = table.KeyType == "Int" ? KeyRange.ForInt(node, names) : KeyRange.ForLong(node, names)
                let next = AfterGreatest(view, table, range)
                where next > range.First
                select new UsedKey(database.Name.Value, table.Name.Value, next - 1, Math.Floor(database.Now)));
        }
        catch (StoreException)
        {
            // A damaged table can be dropped too.
        }

        return found;
    }

    private double GreatestUsed(IDatabaseHandle database, TableDefinition table, KeyRange range)
    {
        var noted = databases.Find(DatabaseName.System)?.Engine.Catalog.Find(Nodes)?.UsedKeys ?? UsedKeys.None;
        var ofAnyLife = noted.With(database.Engine.GeneratedKeys(database.Now).Where(key => key.Table == table.Name.Value));
        return Math.Max(database.Engine.GeneratedTo(table, range.First), ofAnyLife.GreatestOf(database.Name, table.Name, range.First, table.Born));
    }

    private Counter? Find(TableDefinition table) => _counters.GetValueOrDefault((table.Incarnation, table.Find(table.PrimaryKey)?.Type == "Int"));

    private KeyRange Range(bool narrow)
    {
        var known = _names.Read();
        return narrow ? KeyRange.ForInt(self, known) : KeyRange.ForLong(self, known);
    }

    private sealed class GuidKeys : IRandomKeys
    {
        public static readonly GuidKeys Instance = new();

        public RecordKey Next() => KeyCodec.FromText(Guid.NewGuid().ToString());
    }

    private sealed class Counter(GeneratedKeys owner, TableName table, bool narrow) : ICountedKeys
    {
        private readonly Lock _lock = new();
        private KeyRange _range, _asked;
        private double _next;

        /// <summary>The keys from the next one up to this one were free at the last look.</summary>
        private double _freeBelow;

        /// <summary>Set with each use, because a database that was closed comes back under another handle.</summary>
        public IDatabaseHandle Database { get; set; } = null!;

        public bool IsNarrow => narrow;

        /// <summary>The range for which the other nodes have told their greatest keys.</summary>
        public KeyRange Asked
        {
            get { lock (_lock) return _asked; }
        }

        public RecordKey Next()
        {
            lock (_lock)
            {
                var range = owner.Range(narrow);
                if (range != _range || _next >= _freeBelow) Look(range);
                if (_next > _range.Last)
                    throw OperationError.Bad($"Table '{Database.Name}.{table}' has used up the keys that this node may generate: send keys with the records");
                return KeyCodec.FromNumber(_next++);
            }
        }

        public void LookAgain()
        {
            lock (_lock) _freeBelow = 0;
        }

        public void Pass(KeyRange range, double next, bool isComplete)
        {
            lock (_lock)
            {
                if (range != _range) return;
                _next = Math.Max(_next, next);
                if (isComplete) _asked = range;
            }
        }

        /// <summary>Passes over the keys that have rows, also deleted ones.</summary>
        private void Look(KeyRange range)
        {
            using var view = Database.OpenView();
            var definition = view.Catalog.Find(table) ?? throw OperationError.Bad($"Table '{Database.Name}.{table}' does not exist");
            if (range != _range)
                (_next, _range) = (Math.Max(AfterGreatest(view, definition, range), owner.GreatestUsed(Database, definition, range) + 1), range);
            _freeBelow = double.PositiveInfinity;
            using var rows = view.ScanRows(definition, KeyCodec.FromNumber(_next - 1));
            while (_next <= range.Last && rows.MoveNext())
            {
                var taken = NumberOf(rows.Key);
                if (taken == _next) _next++;
                if (taken <= _next) continue;
                _freeBelow = taken;
                return;
            }
        }
    }

    /// <summary>The names in the node records, read again at most every ten seconds. They decide which range belongs to which node.</summary>
    private sealed class ClusterNames(IDatabaseDirectory databases)
    {
        private const long FreshMs = 10_000;
        private readonly Lock _lock = new();
        private List<NodeName> _names = [];
        private long _readAt = -FreshMs;

        public List<NodeName> Read()
        {
            lock (_lock)
            {
                if (Environment.TickCount64 - _readAt < FreshMs) return _names;
                _names = ReadRecords();
                _readAt = Environment.TickCount64;
                return _names;
            }
        }

        private List<NodeName> ReadRecords()
        {
            var names = new List<NodeName>();
            if (databases.Find(DatabaseName.System) is not { } system) return names;
            using var view = system.OpenView();
            if (view.Catalog.Find(Nodes) is not { } table) return names;
            using var cursor = view.Scan(table);
            // The bytes of a text key are its UTF-8.
            while (cursor.MoveNext()) names.Add(new NodeName(Encoding.UTF8.GetString(cursor.Current.Key.Span)));
            return names;
        }
    }
}
