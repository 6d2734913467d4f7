using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers a query: WITH, VALUES, set operations and the page.</summary>
/// <param name="scope">That in which the query stands.</param>
internal sealed class QueryLowering(PgScope scope)
{
    private const int MaxParts = 1000;

    private readonly PgLowering _statement = scope.Statement;

    /// <param name="onFirst">Is told the first part of a UNION, which gives a recursion its types.</param>
    public Lowered Lower(PgQuery query, Action<Lowered>? onFirst = null) => _statement.Nested(() =>
    {
        var volatileCalls = _statement.VolatileCalls + _statement.LockCalls;
        var (inner, with) = With(query.With);
        var locking = query.Locking is [] ? null : new LockLowering(inner, query);
        var lowered = query switch
        {
            PgQuery.Select select => new SelectLowering(inner, select, locking).Lower(),
            _ when locking is not null => throw locking.NotAllowed(query is PgQuery.Values ? "VALUES" : "UNION/INTERSECT/EXCEPT"),
            PgQuery.Values values => Ordered(inner, query, Values(inner, values)),
            _ => Ordered(inner, query, new QueryLowering(inner).Combined((PgQuery.Combined)query, onFirst)),
        };
        var (most, skipped) = (Bigint(inner, query.Limit, "LIMIT"), Bigint(inner, query.Offset, "OFFSET"));
        if (locking is null && TryDeferPage(query, most, skipped)) return lowered with { Query = lowered.Query with { With = with } };
        var (limit, offset) = PageOf(most, skipped);
        lowered = locking?.Around(lowered, limit + (offset ?? 0)) ?? lowered;
        if (_statement.VolatileCalls + _statement.LockCalls > volatileCalls) lowered = lowered with { IsVolatile = true };
        var paged = lowered.Query with { With = with, Limit = limit, Offset = offset ?? 0 };
        if (_statement is { VolatileCalls: 0, LockCalls: 0 }) paged = LimitPushdown.Apply(paged);
        return lowered with { Query = locking is null && query is PgQuery.Select { Where: var where } ? LateralRows.Page(paged, where, _statement) : paged };
    });

    public (PgScope Scope, List<CommonTable> Tables) With(List<PgCommon> written)
    {
        var (inner, tables) = (scope, new List<CommonTable>());
        foreach (var common in InBindingOrder(written))
        {
            var (name, known, isRead) = (_statement.NewName(), default(Lowered), false);
            var later = inner with { Common = inner.Common.SetItem(common.Name, (name, Read)) };
            var whole = new QueryLowering(common.MayRecur ? later : inner).Lower(common.Query, first => known = first);
            if (isRead && known!.Columns.Zip(whole.Columns).Any(pair => pair.First.Type != pair.Second.Type))
                throw PgError.Mismatch($"recursive query \"{common.Name}\" has other types in its non-recursive term than overall", common.At);
            if (isRead && IsOuterJoined(whole.Query, name))
                throw PgError.Of("42P19", $"recursive reference to query \"{common.Name}\" must not appear within an outer join", common.At);
            if (common.Columns.Count > whole.Columns.Count)
                throw PgError.Of("42P10", $"WITH query \"{common.Name}\" has fewer columns than the {common.Columns.Count} specified", common.At);
            if (!isRead && !common.IsMaterialized) whole = DeferredColumns.Apply(whole, _statement);
            tables.Add(new CommonTable(common.At, name, [], whole.Query, MayRecur: isRead));
            (known, inner) = (whole, later);

            Lowered Read()
            {
                isRead = true;
                var rows = known ?? throw PgError.Of("42P19", $"recursive query \"{common.Name}\" can read itself only after UNION", common.At);
                var named = rows.Columns.Select((column, place) => column with { Name = common.Columns.ElementAtOrDefault(place).Value ?? column.Name });
                return rows with { Columns = [.. named] };
            }
        }

        return (inner, tables);
    }

    public IEnumerable<PgCommon> InBindingOrder(List<PgCommon> written)
    {
        if (written.DistinctBy(common => common.Name).Count() < written.Count)
            throw PgError.Of("42712", "a WITH query name is specified more than once", written[0].At);
        return written is [{ MayRecur: true }, _, ..] ? InDependencyOrder(written) : written;
    }

    /// <summary>The query with other values in place of its columns. It keeps the rows and the order that it had.</summary>
    public Lowered Changed(Lowered rows, Func<Typed, int, Typed> change)
    {
        if (rows.Query is not { Distinct: false, DistinctOn: [], GroupBy: [], OrderBy: [] })
        {
            var alias = _statement.NewName();
            var outer = rows.From(alias).Zip(rows.Columns, (read, own) => own.Value.Type == PgType.Unknown ? own : read).ToList();
            var wrapped = Lowered.Of(Each(outer), [Lowered.SourceOf(new Derived(rows.Query), alias)]);
            return wrapped.Columns.SequenceEqual(outer) ? rows : wrapped;
        }

        var changed = Lowered.Of(Each(rows.Columns), []);
        return changed with { Query = rows.Query with { Items = changed.Query.Items } };

        List<PgOutput> Each(List<PgOutput> columns) => [.. columns.Select((column, place) => column with { Value = change(column.Value, place) })];
    }

    public Lowered Listed(List<List<Typed>> rows) =>
        AllOf(new ValuesList(rows.ConvertAll(row => row.ConvertAll(value => value.Value))),
            rows[0].Select((value, place) => ($"column{place + 1}", value.Type)));

    public static int WidthOf(PgQuery.Values values) =>
        values.Rows.Find(row => row.Count != values.Rows[0].Count) is [var odd, ..] ? throw PgError.Syntax("VALUES lists must all be the same length", odd.At)
            : values.Rows[0].Count;

    /// <summary>With RECURSIVE, a query can also read those that follow it.</summary>
    private IEnumerable<PgCommon> InDependencyOrder(List<PgCommon> written)
    {
        var pending = written.Select(common => common.Name).ToHashSet();
        while (pending.Count > 0)
        {
            _statement.Run.Host.CheckDeadline();
            var next = written.Find(common => pending.Contains(common.Name) && !common.Reads.Exists(name => name != common.Name && pending.Contains(name)))
                ?? throw PgError.NotServed("mutual recursion between WITH items", at: written[0].At);
            pending.Remove(next.Name);
            yield return next;
        }
    }

    /// <summary>Whether an outer join may put nulls in place of the rows of a WITH query.</summary>
    private static bool IsOuterJoined(SelectStatement query, string name) => query.From.Where((source, place) => source.Rows switch
    {
        Compound union => union.Parts.Exists(part => IsOuterJoined(part.Query, name)),
        null when source.Table.Value == name && !source.HasDatabase =>
            source.Join.HasFlag(JoinKind.Left) || query.From.Skip(place + 1).Any(later => later.Join.HasFlag(JoinKind.Right)),
        _ => false,
    }).Any();

    private static Lowered Ordered(PgScope inner, PgQuery query, Lowered rows)
    {
        var terms = new OutputTerms(inner.Inner(new PgNamespace([], [.. PgNamespace.ColumnsOf(rows.Columns)])), rows.Columns);
        var order = terms.Order(query.Order).Select(term => term with { Value = StoredTerms.Unpadded(term.Value) });
        return rows with { Query = rows.Query with { OrderBy = terms.Engine(order) } };
    }

    private Lowered AllOf(Relation rows, IEnumerable<(string Name, PgType Type)> shape)
    {
        var alias = _statement.NewName();
        List<PgOutput> columns =
            [.. shape.Select((column, place) => new PgOutput(column.Name, new Typed(new Column(0, [alias], Lowered.NameOf(place)), column.Type)))];
        return Lowered.Of(columns, [Lowered.SourceOf(rows, alias) with { Columns = [.. columns.Select((_, place) => Lowered.NameOf(place))] }]);
    }

    private Lowered Values(PgScope inner, PgQuery.Values values)
    {
        var rows = values.Rows.ConvertAll(row => row.SelectMany(new TermLowering(inner.In("VALUES")).FieldsOf).ToList());
        if (rows.Exists(row => row.Count != rows[0].Count)) throw PgError.Syntax("VALUES lists must all be the same length", values.At);
        if (rows[0] is []) throw PgError.NotServed("VALUES without columns", at: values.At);
        var types = Enumerable.Range(0, rows[0].Count).Select(place => PgLowering.CommonType(rows.Select(row => row[place]), "VALUES")).ToList();
        return Collation.OfColumns(Listed(rows.ConvertAll(row => row.Zip(types, (value, type) => _statement.Convert(value, type)).ToList())), rows);
    }

    private Lowered Combined(PgQuery.Combined query, Action<Lowered>? onFirst)
    {
        var (first, word) = (Lower(query.Parts[0].Query), query.Parts.Count <= MaxParts ? query.Parts[1].Operator
            : throw PgError.TooComplex($"it combines over {MaxParts} SELECTs"));
        onFirst?.Invoke(first);
        List<Lowered> parts = [first, .. query.Parts.Skip(1).Select(part => Lower(part.Query))];
        if (parts.Exists(part => part.Columns.Count != first.Columns.Count))
            throw PgError.Syntax($"each {word} query must have the same number of columns", query.At);
        var shape = first.Columns.Select((column, place) =>
            (column.Name, Type: PgLowering.CommonType(parts.Select(part => part.Columns[place].Value), word))).ToList();
        var alike = parts.Select(part => Changed(part, (value, place) => _statement.Convert(value, shape[place].Type)).Query);
        var combined = AllOf(
            new Compound([.. query.Parts.Zip(alike, (written, part) => new CompoundPart(written.Query.At, written.Operator, written.All, part))]), shape);
        return Collation.OfColumns(combined, parts.ConvertAll(part => part.Columns.ConvertAll(column => column.Value)));
    }

    /// <summary>Leaves the outermost LIMIT and OFFSET to each execution, so that all pages of a query share one tree.</summary>
    private bool TryDeferPage(PgQuery query, Typed? most, Typed? skipped)
    {
        if (most?.Value is not Placeholder && skipped?.Value is not Placeholder) return false;
        if (!ReferenceEquals(query, _statement.Root) || _statement is not { Laterals.Count: 0, VolatileCalls: 0, LockCalls: 0 }) return false;
        _statement.Page = whole =>
        {
            var (limit, offset) = PageOf(most, skipped);
            return LimitPushdown.Apply(whole with { Limit = limit, Offset = offset ?? 0 });
        };
        return true;
    }

    private Typed? Bigint(PgScope inner, PgTerm? term, string clause) =>
        term is null ? null : _statement.Convert(inner.In(clause).Lower(term), PgType.Int8, CastPlace.Assignment);

    private (long? Limit, long? Offset) PageOf(Typed? most, Typed? skipped) => (Count(most, "LIMIT", "2201W"), Count(skipped, "OFFSET", "2201X"));

    private long? Count(Typed? value, string clause, string state) => value is null || _statement.Constant(value, clause) is not { } count ? null
        : PgValue.Long(count) is >= 0 and var rows ? Math.Min(rows, 1L << 50) : throw PgError.Of(state, $"{clause} must not be negative");
}
