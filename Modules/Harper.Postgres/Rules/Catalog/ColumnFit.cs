using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Finds out whether the values beyond a table's sample fit their columns. The engine orders values by their sorts, so the least and the greatest show a
/// mixture, and it gets these from an index or from kept columns. Where such a finding is outdated or cannot be made, the surveys of the writers say whether
/// a search could pass over a value of another kind. A column that is not known to fit is checked as it is read.
/// </summary>
/// <param name="asking">Runs the queries, in the snapshot of the statement.</param>
internal sealed class ColumnFit(PgTable table, PgLowering asking)
{
    /// <summary>A search by an index must not wait for the scan of more records, which alone shows fractions and the columns without an index.</summary>
    private const int MostScanned = 200_000;

    private static readonly TimeSpan PauseAfterDeadline = TimeSpan.FromMinutes(10), Rest = TimeSpan.FromMinutes(1);
    private static readonly ConditionalWeakTable<TableDefinition, ConcurrentDictionary<string, Finding>> Findings = [];

    private readonly ConcurrentDictionary<string, Finding> _findings = Findings.GetOrCreateValue(table.Definition);
    private readonly DateTimeOffset _now = asking.Context.Host.Now;
    private readonly long? _commits = table.Commits;

    /// <returns>What the surveys have yet to say; null: nothing.</returns>
    public async ValueTask<TableChecks?> JudgeAsync(PgStatement statement)
    {
        var tested = TestedBy(statement).Select(name => name.Value).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var summary = SummaryIn(statement, tested);
        var showsEnds = summary is { Where: null, Having: null, Groups: [], From: PgFrom.Table } && summary.Items.TrueForAll(item =>
            item.Value is PgTerm.Function { Name: "min" or "max", Arguments: [PgTerm.Named], Filter: null, Over: null });

        // Findings serve all callers, so none is made from the rows of one.
        var (mayFind, unproven) = (_commits is not null && !table.HidesRows, new List<PgColumn>());
        foreach (var column in table.Columns.Where(column => IsBeyondSample(column) && !column.Attribute.IsPrimaryKey && column.Fits(Sorts.None)))
        {
            // Nothing holds a computed value to its type, and only an index makes it worth finding out beforehand.
            if (column.IsComputed && !HasIndex(column))
            {
                column.IsDoubted = true;
                continue;
            }

            var isTested = tested.Contains(column.Name) && table.MayRead(column);
            var found = _findings.TryGetValue(column.Name, out var known) && Holds(known, column) ? known : null;
            var isCertain = IsCertain(found);
            if (mayFind && isTested && !isCertain && (summary is not null || !WouldWait(column))
                && (found is null || (found.Sorts is not null && (summary is not null || HasRested(found, column)))))
            {
                var skipsFractions = summary is null ? table.Records > MostScanned : showsEnds;
                found = await FindAsync(column, skipsFractions).ConfigureAwait(false);
                isCertain = summary is not null || IsCertain(found);
            }

            var mayFit = found?.Sorts is not { } sorts || column.Fits(sorts);
            column.IsDoubted = !mayFit || !(isCertain || isTested);
            column.Guard = column.IsDoubted || isCertain ? null : new ColumnGuard(value => Check(column, value), AcceptedBy(column), summary);
            if (column.Guard is not null && (found?.Sorts is null || found.Commits != _commits)) unproven.Add(column);
        }

        return unproven.Count > 0 ? MixturesIn(unproven) : null;

        // The finding would scan a large table, of which the statement itself may read little.
        bool WouldWait(PgColumn column) =>
            !column.Attribute.Indexed && !HasIndex(column) && table.Records > MostScanned && statement.Tables.Count == 1
            && (tested.Overlaps(Searchable()) || statement is PgStatement.Read { Query: PgQuery.Select { Limit: not null, Order: [] } });
    }

    /// <summary>A guard sees only the rows that are taken. That does for a fraction, which compares rightly, but not for a text among numbers.</summary>
    private TableChecks MixturesIn(List<PgColumn> columns)
    {
        return new(table.Database, table.Definition, columns.ConvertAll(column => new KindCheck(column.Name, column.ForeignKinds)), Doubt);

        void Doubt(string name)
        {
            var column = columns.Find(each => each.Name == name)!;
            (column.IsDoubted, column.Guard) = (true, null);
        }
    }

    private static AcceptedValues AcceptedBy(PgColumn column)
    {
        return new(If(Sorts.Text, PlainKinds.Texts) | If(Sorts.Whole, PlainKinds.WholeNumbers) | If(Sorts.Fraction, PlainKinds.Fractions)
            | If(Sorts.Date, PlainKinds.Dates) | If(Sorts.Truth, PlainKinds.Truths) | If(Sorts.Big, PlainKinds.BigIntegers));

        PlainKinds If(Sorts sort, PlainKinds kind) => column.Fits(sort) ? kind : PlainKinds.None;
    }

    private static bool IsAggregate(PgTerm term) => term is PgTerm.Function call
        && (AggregateLowering.Takes(call) || call.Arguments.OfType<PgTerm.Function>().Any(AggregateLowering.Takes));

    /// <summary>A SELECT that sums up the whole table.</summary>
    private PgQuery.Select? SummaryIn(PgStatement statement, HashSet<string> tested) => statement switch
    {
        PgStatement.Explain explain => SummaryIn(explain.Inner, tested),
        PgStatement.Read { Query: PgQuery.Select { With: [], From: PgFrom.Table or PgFrom.Join } select }
            when (select is not { Groups: [], Distinct: null } || select.Items.Exists(item => IsAggregate(item.Value)))
                && (select.Where is null || (statement.Tables.Count == 1 && !tested.Overlaps(Searchable()))) => select,
        _ => null,
    };

    private IEnumerable<string> Searchable() => table.Indexes.SelectMany(index => index.Columns.Take(1)).Select(column => column.Name)
        .Concat(table.Definition.Indexes.Where(index => index.IsOfWords).SelectMany(index => index.Attributes))
        .Concat(table.FullText.Select(one => one.Name));

    /// <summary>A sample has no computed values, even if it has all records.</summary>
    private bool IsBeyondSample(PgColumn column) => column.IsComputed || !(column.IsGenerated || column.IsTrusted || table.IsWhollySampled);

    private bool HasIndex(PgColumn computed) =>
        table.Definition.Derived.Find(computed.Name) is { Indexed: true } || table.Indexes.Exists(index => index.Columns.Contains(computed));

    private bool IsCertain(Finding? found) => found is { Sorts: not null, IsPartial: false } && found.Commits == _commits;

    /// <summary>Whether statements have seen no commit for a while, so that a new finding is likely to last.</summary>
    private bool HasRested(Finding found, PgColumn column)
    {
        if (found.Commits == _commits) return false;
        if (found.LastSeen == _commits) return _now >= found.Until;
        _findings.TryUpdate(column.Name, found with { LastSeen = _commits, Until = _now + Rest }, found);
        return false;
    }

    private void Check(PgColumn column, object value)
    {
        var sort = value switch
        {
            string => Sorts.Text,
            double number => (long)number == number ? Sorts.Whole : Sorts.Fraction,
            _ => ValueSample.SortOf(SqlCodec.Encode(value)),
        };
        if (column.Fits(sort)) return;
        _findings.TryRemove(column.Name, out _);
        throw column.Misfit(value);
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

    /// <summary>This node's writes keep to a checked type, so a column that has fitted it once is likely to fit still.</summary>
    private bool Holds(Finding found, PgColumn column) => found.Sorts is not { } sorts ? _now < found.Until
        : (column.IsChecked && column.Fits(sorts)) || found.Commits == _commits;

    private async Task<Finding> FindAsync(PgColumn column, bool skipsFractions)
    {
        var (use, sorts, isIndexed) = (new TableUse(table, asking), Sorts.None, column.Attribute.Indexed);
        var value = use.Stored(column.Name);
        List<Expression> ends = [new Call(0, "MIN", [value]), new Call(0, "MAX", [value])];
        var isPartial = column.Type.Form == PgForm.Whole && isIndexed && skipsFractions;
        if (column.Type.Form == PgForm.Whole && !isPartial)
            ends.Add(new Call(0, "MAX", [new Call(0, "ABS", [new Call(0, "%", [value, new Literal(0, 1d)])])]));
        try
        {
            foreach (var items in ends.Chunk(isIndexed ? 1 : ends.Count))
            {
                await foreach (var row in asking.Rows(new SelectStatement(Lowered.ItemsOf(items), [use.Source], null)).ConfigureAwait(false))
                    sorts = row.Aggregate(sorts, (all, end) => all | ValueSample.SortOf(SqlCodec.Encode(end)));
            }
        }
        catch when (!isIndexed)
        {
            // Only the survey of an index goes on where a deadline has ended it. Any other scan would end each statement in the same way.
            _findings[column.Name] = new Finding(null, _commits, _now + PauseAfterDeadline);
            throw;
        }

        return _findings[column.Name] = new Finding(sorts, _commits, _now + Rest, isPartial);
    }

    /// <param name="Sorts">Null: no query has seen all records.</param>
    /// <param name="IsPartial">It has not looked for fractions.</param>
    /// <param name="LastSeen">The commits at the latest statement that found it outdated.</param>
    private sealed record Finding(Sorts? Sorts, long? Commits, DateTimeOffset Until, bool IsPartial = false, long? LastSeen = null);
}
