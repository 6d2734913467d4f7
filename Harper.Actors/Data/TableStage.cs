using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Agreement;

/// <summary>
/// Gathers all rows of a table's next life in a hidden table, in as many decisions as they need. The commit of the transaction then puts that table in the
/// place of the present one (ADR 35). Until then no other client sees a row of it. One thread at a time may use it.
/// </summary>
internal sealed class TableStage
{
    /// <summary>Other writes to the database wait while the leader judges one batch.</summary>
    private const int BatchRows = 2000, BatchBytes = 1 << 20;

    private const double BatchSeconds = 0.1;

    private readonly TableWrites _writes;
    private readonly IDatabaseHandle _database;
    private readonly Func<WriteList, Task> _commit;
    private readonly TableDeclaration _table;
    private readonly TableName _name;
    private readonly string _key;
    private readonly string? _keyType;
    private readonly ShapeCache _shapes = new();
    private readonly List<LocalWrite> _batch = [];

    /// <summary>Measures what each row will cost the writer. Null if the table has no slow expressions.</summary>
    private readonly IExpressions? _expressions;

    private EvaluationBudget _budget = new(RoutinePrecheck.WriteSeconds);
    private long _bytes;
    private bool _exists;

    /// <summary>Comes before the first of the present rows is read.</summary>
    /// <param name="table">As it shall be.</param>
    /// <param name="commit">Commits writes to the database for the caller.</param>
    public TableStage(DataAccess data, DatabaseName database, TableDeclaration table, Func<WriteList, Task> commit)
    {
        if (!table.Placement.HasAllRowsOnEachNode) throw OperationError.Bad(Exclusions.WordsOf(TableFeature.Rewriting, table.Name));
        (_writes, _database, _commit) = (data.Writes, data.Databases.Require(database, 404), commit);
        (_table, _name) = (table.Emptied(), HiddenTables.StageOf(table.Name, _writes.Agreed!.Parts.NewId()));
        (_key, _keyType) = (table.Key, table.Find(table.Key)?.Type.PlainType);
        ReadAt = AgreedOrigin.LatestIn(_database.Engine.Positions.Through);
        if (table.Expressions.Any(ExpressionTraits.MayBeSlow))
            _expressions = _database.Engine.Dialect?.Open(database, _database.Engine.Catalog.Schema, _database.Now);
    }

    /// <summary>For <see cref="PendingSchema.HavingRead"/>.</summary>
    public double ReadAt { get; }

    /// <summary>Adds a whole row, in its stored values. It gets a hidden key if it needs one.</summary>
    /// <exception cref="OperationError">It or an earlier row breaks a constraint. Foreign keys are judged at the commit of the transaction.</exception>
    public ValueTask AddAsync(EncodedRecord row, double? expiresAt = null)
    {
        if (!RecordReader.TryFind(row, _key, out var value) || new ValueReader(value).Kind == ValueKind.Null)
        {
            if (_key != TableDeclaration.HiddenKey) throw OperationError.Bad(AttributeCheck.RequiredProblem(_key));
            var (key, record) = (new RecordBuffer(32), new RecordBuilder(_shapes));
            KeyCodec.ToValue(_writes.Keys.Hidden(_database).Next().Span, key);
            record.Set(_key, key.Written);
            record.AddAll(row);
            return AddAsync(record.Build(), expiresAt);
        }

        var name = KeyName.Of(value, _keyType);
        var own = row with { Values = row.Values.ToArray() };
        _batch.Add(new LocalWrite(_name, name.Key, WriteMode.Insert, own, ExpiresAt: expiresAt) { Condition = WriteCondition.New });
        _bytes += row.Values.Length + row.Shape.NameBytes;
        if (_expressions is not null) RoutinePrecheck.OfWrite(_expressions.WithBudget(_budget), _table, own);
        var isFull = _batch.Count >= BatchRows || _bytes >= BatchBytes || _budget.CpuSeconds >= BatchSeconds;
        return isFull ? new ValueTask(FlushAsync()) : default;
    }

    /// <summary>The table with the rows that were added. Without any, nothing was stored.</summary>
    public async Task<TableDeclaration> FinishAsync()
    {
        if (_batch.Count > 0) await FlushAsync().ConfigureAwait(false);
        return _exists ? _table with { Life = _table.Life with { Stage = _name.Value } } : _table;
    }

    /// <summary>Called when the transaction has ended, however. It never fails, because the cluster removes by itself a stage that is left.</summary>
    public async Task DiscardAsync()
    {
        if (!_database.Engine.Catalog.Hidden.ContainsKey(_name)) return;
        await CommitAsync([SchemaRow.EndOf(_name.Value)]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task FlushAsync()
    {
        if (!_exists)
        {
            var staged = _table.AsStage(_name.Value);
            _batch.Insert(0, new SchemaRow(staged.RowKey, staged).ToWrite());
        }

        await CommitAsync(_batch).ConfigureAwait(false);
        (_exists, _bytes, _budget) = (true, 0, new(RoutinePrecheck.WriteSeconds));
        _batch.Clear();
    }

    private async Task CommitAsync(List<LocalWrite> batch)
    {
        var list = _writes.NewList();
        foreach (var write in batch) list.Add(write);
        await _commit(list).ConfigureAwait(false);
    }
}
