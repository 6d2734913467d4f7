using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Finds out whether the values beyond a table's sample fit their columns. The engine orders values by their sorts, so the least and the greatest show a
/// mixture, and it gets these from an index, from kept columns or from the holders. A column that is not known to fit is checked as it is read.
/// </summary>
/// <param name="asking">Runs the queries, in the snapshot of the statement.</param>
internal sealed class ColumnFit(PgTable table, PgLowering asking)
{
    /// <summary>No index shows a fraction, and a search by an index must not wait for the scan of more records.</summary>
    private const int MostRecordsForFractions = 200_000;

    private static readonly TimeSpan LifeWhenSpread = TimeSpan.FromMinutes(1), PauseAfterDeadline = TimeSpan.FromMinutes(10);
    private static readonly ConditionalWeakTable<TableDefinition, ConcurrentDictionary<string, Finding>> Findings = [];

    private readonly ConcurrentDictionary<string, Finding> _findings = Findings.GetOrCreateValue(table.Definition);
    private readonly DateTimeOffset _now = asking.Context.Host.Now;
    private readonly long? _commits = table.Commits;

    public async ValueTask JudgeAsync(PgStatement statement)
    {
        var tested = TestedBy(statement).Select(name => name.Value).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var column in table.Columns.Where(column => !column.IsGenerated && !column.Attribute.IsPrimaryKey && column.Fits(Sorts.None)))
        {
            var found = _findings.TryGetValue(column.Name, out var known) && Holds(known, column) ? known
                : tested.Contains(column.Name) && table.MayRead(column) ? await FindAsync(column).ConfigureAwait(false) : null;

            // If the holders could not tell, a scan in place of their index would fail too.
            column.IsDoubted = found?.Sorts is { } sorts ? !column.Fits(sorts) : found is null || !column.Attribute.Indexed;
        }
    }

    /// <summary>The names that gain from indexes and blocks. Checking costs little where a value is only shown, or its record is found by its key.</summary>
    private IEnumerable<PgName> TestedBy(PgStatement statement) => statement switch
    {
        PgStatement.Explain explain => TestedBy(explain.Inner),
        PgStatement.CopyIn or PgStatement.Insert { Tables.Count: 1 } => [],
        PgStatement.Change { Tables.Count: 1 } change when NamesKey(change.Where) => [],
        PgStatement.Read { Tables.Count: 1, Query: PgQuery.Select select } when NamesKey(select.Where) => [],
        PgStatement.Read { Query: PgQuery.Select { Groups: [], Distinct: null } select } when !select.Order.Exists(term => term.Value is PgTerm.Constant) =>
            statement.Names.ExceptBy(select.Items.Where(item => item is { Value: PgTerm.Named, Alias: null }).Select(item => item.Value.At), one => one.At)
                .Select(one => one.Name),
        _ => statement.Names.Select(one => one.Name),
    };

    private bool NamesKey(PgTerm? condition) => condition switch
    {
        PgTerm.Operator { Sign: "and" } all => Array.Exists(all.Sides, NamesKey),
        PgTerm.Operator { Sign: "=" or "in", Sides: [PgTerm.Named named, PgTerm.Constant or PgTerm.Parameter or PgTerm.Cast, ..] } =>
            named.Path[^1].Value == table.Definition.PrimaryKey,
        _ => false,
    };

    /// <summary>Writes keep to a declared type, so a column that has fitted it once goes on fitting.</summary>
    private bool Holds(Finding found, PgColumn column) => found.Sorts is not { } sorts ? _now < found.Until
        : (!column.IsUndeclared && column.Fits(sorts)) || (_commits is null ? _now < found.Until : found.Commits == _commits);

    private async Task<Finding> FindAsync(PgColumn column)
    {
        var (use, sorts, isIndexed) = (new TableUse(table, asking), Sorts.None, column.Attribute.Indexed && _commits is not null);
        var value = use.Stored(column.Name);
        List<Expression> ends = [new Call(0, "MIN", [value]), new Call(0, "MAX", [value])];
        if (column.Type.Form == PgForm.Whole && !(isIndexed && table.Records > MostRecordsForFractions))
            ends.Add(new Call(0, "MAX", [new Call(0, "ABS", [new Call(0, "%", [value, new Literal(0, 1d)])])]));
        try
        {
            foreach (var items in ends.Chunk(isIndexed ? 1 : ends.Count))
            {
                await foreach (var row in asking.Rows(new SelectStatement(Lowered.ItemsOf(items), [use.Source], null)).ConfigureAwait(false))
                    sorts = row.Aggregate(sorts, (all, end) => all | ValueSample.SortOf(SqlCodec.Encode(end)));
            }
        }
        catch (OperationError away) when (away.Status is 502 or 503 && _commits is null)
        {
            // The statement itself may need none of the holders that are away.
            return _findings[column.Name] = new Finding(null, _commits, _now + LifeWhenSpread);
        }
        catch when (!isIndexed)
        {
            // Only the survey of an index goes on where a deadline has ended it. Any other scan would end each statement in the same way.
            _findings[column.Name] = new Finding(null, _commits, _now + PauseAfterDeadline);
            throw;
        }

        return _findings[column.Name] = new Finding(sorts, _commits, _now + LifeWhenSpread);
    }

    /// <param name="Sorts">Null: the query has not come to its end.</param>
    private sealed record Finding(Sorts? Sorts, long? Commits, DateTimeOffset Until);
}
