using Harper.Core.Agreement;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers the FOR UPDATE of one SELECT. The keys of its rows become further columns, and a step around it locks them before the page is cut.</summary>
internal sealed class LockLowering(PgScope scope, PgQuery query)
{
    /// <summary>So many rows are locked with one request. A SKIP LOCKED offers some more than it needs, since others hold the first.</summary>
    private const int Batch = 1000, Spare = 64, MinSpare = 8;

    private readonly PgLocking _first = query.Locking[0];
    private readonly List<(PgTable Table, LockMode Mode)> _tables = [];

    /// <summary>Shrinks while the executions of a cached statement have few rows to skip.</summary>
    private int _spare = Spare;

    /// <param name="clause">As the error names it.</param>
    public static OperationError NotAgreed(PgTable table, string clause) =>
        PgError.Of(PgError.NotServedState, Exclusions.WordsOf(TableFeature.Locking, table.Name, clause));

    /// <summary>The WHERE clause of a SELECT that locks only the rows which policies let the caller update.</summary>
    public static PgTerm? WhereOf(PgQuery.Select select, FromLowering from, PgContext context) => select.Locking is [] ? select.Where : from.Uses
        .Where(one => select.Locking.Exists(clause => clause.Tables is [] || clause.Tables.Exists(name => Names(name, one.Written))))
        .Aggregate(select.Where, (where, one) => PolicyFilter.Restrict(where, one.Written, one.Use.Table, PolicyCommand.Update, context.Catalog.Sight));

    /// <summary>The columns that the SELECT must add.</summary>
    public List<PgOutput> KeysOf(FromLowering from, List<TableSource> sources, List<PgOutput> outputs)
    {
        var select = (PgQuery.Select)query;
        var calls = outputs.SelectMany(output => output.Value.Value.Parts()).OfType<Call>().ToList();
        var clash = select.Distinct is not null ? "DISTINCT clause" : select.Groups is not [] ? "GROUP BY clause" : select.Having is not null ? "HAVING clause"
            : calls.Exists(call => call.Detail is CallClauses { Over: not null }) ? "window functions"
            : calls.Exists(Aggregates.Is) ? "aggregate functions" : null;
        if (clash is not null) throw NotAllowed(clash);
        if (query.Locking.Exists(clause => clause.Wait != _first.Wait)) throw PgError.NotServed("locking clauses that wait in different ways", at: _first.At);
        var written = Leaves(select.From, isOptional: false).ToList();
        foreach (var name in query.Locking.SelectMany(clause => clause.Tables).Where(name => !written.Exists(leaf => Names(name, leaf.From))))
            throw PgError.Of("42P01", $"relation \"{name}\" in {_first.Words} clause not found in FROM clause", _first.At);

        List<PgOutput> keys = [];
        foreach (var (leaf, isOptional) in written)
        {
            var clauses = query.Locking.FindAll(clause => clause.Tables is [] || clause.Tables.Exists(name => Names(name, leaf)));
            if (clauses is [] || leaf is PgFrom.Function || (leaf is PgFrom.Table { Path: [var common] } && scope.Common.ContainsKey(common.Value))) continue;
            if (isOptional) throw PgError.Of(PgError.NotServedState, $"{_first.Words} cannot be applied to the nullable side of an outer join");
            var use = from.Uses.Find(one => ReferenceEquals(one.Written, leaf) && sources.Exists(source => source.Alias == one.Use.Alias)).Use
                ?? throw PgError.NotServed($"{_first.Words} of a sub-select, a view or a nested join", "name the tables to lock with OF", leaf.At);
            if (use.Table.IsTemporary) continue;
            if (use.Table.IsMaterializedView) throw PgError.Of("42809", $"cannot lock rows in materialized view \"{use.Table.Name}\"");
            if (!use.Table.Definition.HasLocks) throw NotAgreed(use.Table, _first.Words);
            if (!use.Table.Permission.Granted.HasFlag(Grants.Update)) throw use.Denied();
            _tables.Add((use.Table, clauses.Max(clause => clause.Mode)));
            keys.Add(new PgOutput("/key", new Typed(use.Stored(use.Used[0]), PgType.Text)));
        }

        return keys;
    }

    /// <summary>The rows that were locked, without their keys.</summary>
    /// <param name="most">The rows of the page and those before it; null: all.</param>
    public Lowered Around(Lowered rows, long? most)
    {
        if (_tables is []) return rows;
        var (alias, locking) = (scope.Statement.NewName(), new RowLocking(_tables, _first.Wait));
        scope.Statement.Locked[alias] = (rows.Query, locking);
        var locked = new Provided(within =>
        {
            var found = SelectBinder.RowsOf(_first.Wait == LockWait.Skip ? rows.Query : rows.Query with { Limit = most }, within, expectedRows: most + Spare);
            var names = found.Columns.Select(column => column.Name);

            // An estimate reads index entries, and cannot improve on a LIMIT of one row.
            var estimate = most == 1 ? 1 : Math.Min(found.Estimate, most ?? long.MaxValue);
            return new MadeRows(names, estimate, () => LockedAsync(found, locking, most ?? long.MaxValue), found);
        });
        var columns = rows.From(alias).Zip(rows.Columns, (read, own) => own.Value.Type == PgType.Unknown ? own : read).SkipLast(_tables.Count);
        return Lowered.Of([.. columns], [Lowered.SourceOf(locked, alias)]);
    }

    public OperationError NotAllowed(string with) => PgError.Of(PgError.NotServedState, $"{_first.Words} is not allowed with {with}");

    private static bool Names(PgName name, PgFrom leaf) =>
        (leaf.Alias ?? (leaf as PgFrom.Table)?.Path[^1].Value) is { } own && name.Among([own], each => each) is not [];

    private static IEnumerable<(PgFrom From, bool IsOptional)> Leaves(PgFrom? from, bool isOptional) => from switch
    {
        null => [],
        PgFrom.Join join =>
            Leaves(join.Left, isOptional || join.Kind.HasFlag(JoinKind.Right)).Concat(Leaves(join.Right, isOptional || join.Kind.HasFlag(JoinKind.Left))),
        _ => [(from, isOptional)],
    };

    private async IAsyncEnumerable<object?[]> LockedAsync(RowSource found, RowLocking locking, long left)
    {
        var locks = scope.Statement.Context.Locks ?? throw PgError.NotServed($"{_first.Words} in this place", at: _first.At);
        (var spare, _spare) = (_spare, Spare);
        var (size, skipped) = ((int)Math.Min(left, Batch - Spare) + spare, -left);

        // A function in the select list must not run for the spare rows.
        if (scope.Statement is { NestsStatements: true, VolatileCalls: > 0 } && locking.Wait == LockWait.Skip) size = 1;
        await foreach (var batch in found.ReadAsync().Select(row => row[..found.Columns.Length]).Chunk(size).ConfigureAwait(false))
        {
            foreach (var row in await locks.LockAsync(locking, [.. batch], (int)Math.Min(left, size)).ConfigureAwait(false))
            {
                if (--left == 0) _spare = (int)Math.Clamp(4 * (skipped + Array.IndexOf(batch, row) + 1), Math.Max(MinSpare, spare / 2), Spare);
                yield return row;
            }

            if (left <= 0) yield break;
            skipped += batch.Length;
        }
    }
}
