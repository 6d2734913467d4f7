using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Conflicts;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Conflicts;

/// <summary>Lists the violations and conflicts of tables with local constraints, as far as a caller may read their rows (ADR 72).</summary>
/// <param name="warn">Is told why a list may be incomplete.</param>
internal sealed class MergeReport(DataAccess data, Caller caller, Func<DatabaseName, TableName, bool> includes, Action<string> warn)
{
    public const int MaxRowsPerViolation = 100;

    private readonly ShapeCache _shapes = new(16);

    private List<(IDatabaseHandle Database, TableDefinition Table)> Tables => field ??=
    [
        .. from database in data.Databases.All.OrderBy(one => one.Name.Value, StringComparer.Ordinal)
           from table in ViolationChecker.TablesOf(database)
           where includes(database.Name, table.Name) && MayRead(database.Name, table, [])
           select (database, table),
    ];

    /// <summary>Covers all that this node has committed before the call. The rows are read as the result is enumerated.</summary>
    public async Task<IEnumerable<ListedViolation>> ViolationsAsync(CancellationToken cancellation, int maxPerTable = int.MaxValue)
    {
        foreach (var (database, table) in Tables)
        {
            var obstacle = await ViolationChecker.Of(database).CatchUpAsync(table, cancellation).ConfigureAwait(false);
            if (obstacle is not null) WarnOf(database, table.Name, obstacle);
        }

        return Tables.SelectMany(one => ViolationsOf(one.Database, one.Table.Name, cancellation).Take(maxPerTable));
    }

    /// <summary>Asks all members, because conflicts do not replicate.</summary>
    public async Task<List<ListedConflict>> ConflictsAsync(ConflictLists lists, CancellationToken cancellation)
    {
        if (Tables is []) return [];
        var names = Tables.GroupBy(one => one.Database.Name.Value, one => one.Table.Name.Value).ToDictionary(one => one.Key, one => one.ToArray());
        var found = await lists.AskAllAsync(new ConflictQuestion(names, null, KeptConflicts.MaxCount, null), cancellation).ConfigureAwait(false);
        foreach (var (node, reason) in found.Unreached) warn($"The conflicts that {node} has recorded are missing: {reason}");
        if (found.IsCut) warn("Only the newest conflicts are listed");

        using var session = data.Open(caller);
        var asked = found.Conflicts.Where(conflict => names.GetValueOrDefault(conflict.Database.Value)?.Contains(conflict.Table.Value) == true);
        return [.. asked.Select(conflict => Listed(session, conflict)).OfType<ListedConflict>()];
    }

    private IEnumerable<ListedViolation> ViolationsOf(IDatabaseHandle database, TableName name, CancellationToken cancellation)
    {
        using var session = data.Open(caller);
        using var view = database.OpenView();
        if (view.Catalog.Find(name) is not { HasLocalConstraints: true } table) yield break;

        var access = session.Table(database.Name, name, Grants.Read);
        using var violations = new TableViolations(view, table, database.Engine.Positions, database.Engine.Dialect).List(cancellation).GetEnumerator();
        while (MoveNext())
            if (Listed(session, access, view, violations.Current) is { } listed) yield return listed;

        bool MoveNext()
        {
            try
            {
                return violations.MoveNext();
            }
            catch (OperationError error) when (IndexNotReady.Is(error))
            {
                WarnOf(database, name, "an index is being built");
                return false;
            }
        }
    }

    /// <summary>Null if the violation would reveal a column or a row that is hidden from the caller.</summary>
    private ListedViolation? Listed(DataSession session, TableAccess table, IReadView view, ConstraintViolation violation)
    {
        if (!violation.Columns.All(table.MayRead)) return null;
        if (violation.Reference is { } reference && !MayRead(table.DatabaseName, reference.Parent, reference.Key.ParentColumns)) return null;

        var (rows, count) = (new List<JsonElement>(), 0L);
        foreach (var (key, record) in violation.Rows)
        {
            var row = new VisibleRecord(key, record, 0, null);
            if (session.Shows(table, row) && ++count <= MaxRowsPerViolation) rows.Add(JsonOf(table, view.WithTexts(row).Record, isWhole: true));
        }

        if (count < (violation.IsDuplicate ? 2 : 1)) return null;
        var (database, name) = (table.DatabaseName.Value, table.Definition.Name.Value);
        return new(database, name, violation.Constraint, violation.Type, violation.Columns, violation.Detail, count, rows);
    }

    private ListedConflict? Listed(DataSession session, Conflict conflict)
    {
        var table = session.Table(conflict.Database, conflict.Table, Grants.Read);
        var columns = conflict.Attributes.RemoveAll(name => !table.MayRead(name));
        if (conflict.EndsAt <= table.Database.Now || (columns.IsEmpty && !conflict.Attributes.IsEmpty)) return null;

        // A policy can only be tested on a whole row.
        var isInsert = conflict.Lost.Kind == ChangeKind.Put;
        if (table.Rule is not null && !(isInsert && Shows(conflict.Lost))) return null;

        var key = new RecordBuilder(_shapes);
        key.Set(table.Definition.PrimaryKey, RowSpace.ValueOf(table.Definition, conflict.Key));
        var lost = ValuesOf(WithoutAppliedIncrements(conflict), isInsert);
        return new(conflict, columns, JsonOf(table, key.Build(), isWhole: false), lost, ValuesOf(conflict.Won, isWhole: true));

        bool Shows(ConflictSide side) => side.Value is { } row && session.Shows(table, new VisibleRecord(conflict.Key, row, 0, null));

        JsonElement? ValuesOf(ConflictSide side, bool isWhole) => Shows(side) ? JsonOf(table, side.Value!.Value, isWhole) : null;
    }

    /// <summary>Whoever repairs the row from the lost values would apply such an increment twice.</summary>
    private ConflictSide WithoutAppliedIncrements(Conflict conflict)
    {
        if (conflict.Lost is not { Kind: ChangeKind.Patch, Value: { } patch }) return conflict.Lost;
        return conflict.Lost with { Value = RecordBuilder.Only(patch, name => conflict.Attributes.Contains(name) || !IsIncrement(name), _shapes) };

        bool IsIncrement(string name) => Increment.TryRead(StoredValues.In(patch, name).Span, out _);
    }

    /// <param name="isWhole">A column that the record lacks is null, rather than unchanged.</param>
    private JsonElement JsonOf(TableAccess table, in EncodedRecord row, bool isWhole)
    {
        var (shown, names) = (new RecordBuilder(_shapes), table.Definition.Declaration!.Columns.Select(column => column.Name).Where(table.MayRead));
        shown.AddAll(row);
        if (StoredValues.In(row, TableDeclaration.HiddenKey) is { IsEmpty: false } id)
        {
            shown.Set(TableDeclaration.RowId, id.Span);
            names = names.Append(TableDeclaration.RowId);
        }

        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) JsonRecordWriter.Write(shown.Build(), new JsonSelection([.. names], absentAsNull: isWhole), json);
        return JsonElement.Parse(buffer.WrittenSpan, new JsonDocumentOptions { MaxDepth = int.MaxValue });
    }

    private bool MayRead(DatabaseName database, TableDefinition table, ImmutableArray<string> columns)
    {
        var permission = caller.On(database, table.Name);
        return permission.Granted.HasFlag(Grants.Read) && columns.All(name => permission.MayRead(name, name == table.PrimaryKey));
    }

    private void WarnOf(IDatabaseHandle database, TableName table, string reason) =>
        warn($"Table '{database.Name}.{table}' may have constraint violations that are not listed yet: {reason}");
}
