using System.Collections.Frozen;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Transactions;

namespace Harper.Core.Schema;

/// <summary>What a transaction has changed of the schema of one database. It is immutable, so a savepoint simply keeps one.</summary>
internal sealed class PendingSchema
{
    public static readonly PendingSchema None = new();

    private ImmutableSortedDictionary<string, SchemaRow> _rows = ImmutableSortedDictionary.Create<string, SchemaRow>(StringComparer.Ordinal);

    /// <summary>The tables from which it has rewritten rows, each with the version at which it began to read them.</summary>
    private ImmutableDictionary<string, double> _read = [];

    /// <summary>For each name that a rename has taken or freed, the committed name of the table that has it now; null: there is no such table.</summary>
    private ImmutableDictionary<string, string?> _committedNames = [];

    /// <summary>
    /// Encoders are kept for each definition, so the statements of a transaction should get the same ones. Copies inherit it, and so a long migration
    /// derives only what each statement has changed.
    /// </summary>
    private volatile Overlay? _last;

    private PendingSchema()
    {
    }

    private PendingSchema(PendingSchema other)
    {
        (_rows, _read, _last, ValidatedKeys, Intents) = (other._rows, other._read, other._last, other.ValidatedKeys, other.Intents);
        (_committedNames, ValidationTime) = (other._committedNames, other.ValidationTime);
    }

    /// <inheritdoc cref="SchemaRow.ValidationTime"/>
    private double ValidationTime { get; init; }

    /// <summary>By <see cref="ForeignKeyLink.Signature"/>: the version at which the stored rows satisfied a foreign key.</summary>
    public ImmutableDictionary<string, double> ValidatedKeys { get; private init; } = [];

    public bool IsEmpty => _rows.IsEmpty;

    /// <summary>Null until the transaction has outgrown its buffer.</summary>
    public OwnIntents? Intents { get; private init; }

    /// <summary>They come first in the transaction. The leader refuses all of it if another one has changed the same declarations.</summary>
    public IEnumerable<LocalWrite> Writes => _rows.Values
        .Select((row, place) => (place == 0 ? row with { ValidatedKeys = ValidatedKeys, ValidationTime = ValidationTime } : row).ToWrite())
        .Concat(Staged.Select(table => table.Life.Stage!).Where(stage => !HiddenTables.HoldsIntents(new TableName(stage))).Select(SchemaRow.EndOf))
        .Concat(Intents?.Writes ?? [])
        .Concat(_read.Select(table => SchemaRow.Unchanged(table.Key, table.Value)));

    public List<TableName> Tables => [.. _rows.Values.Select(row => row.Table).OfType<string>().Select(name => new TableName(name))];

    /// <summary>The tables whose rows wait in a stage for the commit.</summary>
    public IEnumerable<TableDeclaration> Staged =>
        _rows.Values.Select(row => row.Declaration).OfType<TableDeclaration>().Where(table => table.Life is { Began: 0, Stage: not null });

    /// <summary>The stored tables from which it has rewritten rows.</summary>
    public IEnumerable<string> RewriteSources => _read.Keys;

    /// <summary>The catalog as the transaction sees it.</summary>
    public DatabaseCatalog Over(DatabaseCatalog stored)
    {
        if (IsEmpty) return stored;
        var last = _last is { } known && ReferenceEquals(known.Stored, stored) ? known : new Overlay(stored, None._rows, stored);
        if (last.Rows == _rows) return last.Seen;
        var (schema, tables) = (last.Seen.Schema, last.Seen.Tables.ToDictionary());
        foreach (var row in _rows.Values.Where(row => !ReferenceEquals(row, last.Rows.GetValueOrDefault(row.Key))))
        {
            schema = schema.Replace(row.Key, row.Declaration);
            if (row.Declaration is TableDeclaration table) tables[new TableName(table.Name)] = DeclaredTables.Pending(table, RowsOf(table.Life, stored));
            else if (row.Table is { } dropped) tables.Remove(new TableName(dropped));
        }

        var seen = new DatabaseCatalog(stored.Database, tables.ToFrozenDictionary())
        {
            Schema = schema with { Stored = stored.Schema.Stored ?? stored.Schema },
            Hidden = stored.Hidden,
        };
        return (_last = new Overlay(stored, _rows, seen)).Seen;
    }

    /// <summary>Only the declarations, which cost nothing for the tables that the transaction has left alone.</summary>
    public DatabaseSchema Over(DatabaseSchema stored) => _rows.Values.Aggregate(stored, (schema, row) => schema.Replace(row.Key, row.Declaration));

    /// <summary>Takes what a statement has changed. A table without a life begins one.</summary>
    /// <param name="before">The schema of <see cref="Over(DatabaseCatalog)"/>, as the statement found it.</param>
    public PendingSchema With(DatabaseSchema before, DatabaseSchema after)
    {
        var rows = _rows;
        foreach (var change in after.ChangesSince(before))
        {
            var (key, next) = ((change.After ?? change.Before)!.RowKey, change.After);
            if (next is TableDeclaration { NeedsRewrite: true }) throw new InvalidOperationException($"The rows of '{next.Name}' were not rewritten.");
            if (next is TableDeclaration { Life.Form: 0 } created) next = created.Emptied();
            var row = rows.GetValueOrDefault(key) ?? new SchemaRow(key, null, before.Versions.GetValueOrDefault(key));
            rows = rows.SetItem(key, row with { Declaration = next });
        }

        return new(this) { _rows = rows };
    }

    /// <summary>The committed version of a declaration that the transaction has changed, or null.</summary>
    public double? BaseVersionOf(string key) => _rows.GetValueOrDefault(key)?.Seen;

    /// <summary>Notes that a statement has validated the rows of a table. The earliest version of the transaction counts.</summary>
    /// <param name="version">Null: the result depends on uncommitted rows, so the leader must validate them again.</param>
    public PendingSchema HavingValidated(string table, double? version)
    {
        if (_rows.GetValueOrDefault(TableDeclaration.RowKeyOf(table)) is not { } row) return this;
        var at = version > 0 ? version.Value : double.NegativeInfinity;
        var validated = row with { ValidatedAt = row.ValidatedAt == 0 ? at : Math.Min(at, row.ValidatedAt) };
        return new(this) { _rows = _rows.SetItem(row.Key, validated) };
    }

    public PendingSchema HavingValidated(ForeignKeyLink key, double version) => new(this) { ValidatedKeys = ValidatedKeys.SetItem(key.Signature, version) };

    /// <summary>Makes the commit depend on a table having the rows that it had at a version.</summary>
    public PendingSchema HavingRead(string table, double version) =>
        _read.ContainsKey(table) ? this : new(this) { _read = _read.Add(table, version) };

    /// <summary>Notes what this node has received of the tables that the transaction drops or truncates.</summary>
    /// <param name="seen">What the transaction has certainly read, if that is less. A rewrite has read everything.</param>
    public PendingSchema HavingReceived(DatabaseSchema stored, ReplicationPositions positions, ReplicationPositions? seen = null)
    {
        var rows = _rows;
        foreach (var row in _rows.Values.Where(row => row.EndsEventualTable(stored)))
            rows = rows.SetItem(row.Key, row with { Received = ReceivedVersions.Of(_read.ContainsKey(row.Table!) ? positions : seen ?? positions) });
        return new(this) { _rows = rows };
    }

    public PendingSchema WithValidationTime(double now) => new(this) { ValidationTime = now };

    /// <summary>The name that a table had before the transaction renamed it; null: the transaction has created it under a freed name.</summary>
    public string? CommittedNameOf(string table) => _committedNames.GetValueOrDefault(table, table);

    public PendingSchema HavingRenamed(string from, string to) =>
        new(this) { _committedNames = _committedNames.SetItem(to, CommittedNameOf(from)).SetItem(from, null) };

    /// <summary>Takes out the changes to the objects of one schema.</summary>
    public PendingSchema Without(string prefix, out List<SchemaRow> taken)
    {
        taken = [.. _rows.Values.Where(row => row.Key.AsSpan(row.Key.IndexOf('/') + 1).StartsWith(prefix, StringComparison.Ordinal))];
        return taken is [] ? this : new(this) { _rows = _rows.RemoveRange(taken.Select(row => row.Key)) };
    }

    public PendingSchema With(OwnIntents intents) => new(this) { Intents = intents };

    /// <exception cref="Operations.OperationError">412: another transaction has ended those rows.</exception>
    private static TableDefinition? RowsOf(TableLife life, DatabaseCatalog stored) => life switch
    {
        { Began: 0, Stage: null } => null,
        { Began: 0, Stage: { } stage } when stored.Hidden.GetValueOrDefault(new TableName(stage)) is { } staged => staged,
        _ when stored.Find(new TableName(life.Table)) is { Declaration.Life: var own } table && own.Identity == life.Identity => table,
        _ => throw new Operations.OperationError(412, $"Table '{life.Table}' {WriteCondition.StaleRead}"),
    };

    private sealed record Overlay(DatabaseCatalog Stored, ImmutableSortedDictionary<string, SchemaRow> Rows, DatabaseCatalog Seen);
}
