using System.Globalization;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Nesting;

namespace Harper.Core.Sql.Postgres;

/// <summary>Derives from WHERE and ON clauses the spans outside of which no row can affect a statement.</summary>
/// <param name="parameter">Gives the value and type of a parameter by its number.</param>
internal sealed class ReadSpanFinder(PgTable table, FilteredTable filtered, Func<int, (object? Value, PgType Type)> parameter)
{
    /// <summary>Limits the product of the lists for the columns of one index.</summary>
    private const int MaxCombinations = 1000;

    private static readonly (object? Value, PgType Type) NotConstant = (null, PgType.Unknown);

    /// <summary>The spans of each table. The statement may depend on all rows of a table that has null, or is missing.</summary>
    public static Dictionary<(DatabaseName, TableName), List<ReadSpan>?> Find(
        PgStatement statement, StatementRelations relations, Func<int, (object? Value, PgType Type)> parameter)
    {
        Dictionary<(DatabaseName, TableName), List<ReadSpan>?> all = [];
        var views = relations.Mentions.Select(one => one.View).OfType<PgStatement>().DistinctBy(view => view.Tables);
        var filters = views.Append(statement).SelectMany(FilteredTable.AllOf).ToLookup(one => one.Written.Path);
        foreach (var (relation, (view, position)) in relations.All.Zip(relations.Mentions))
        {
            if (relation is not PgTable table) continue;
            var (name, path) = ((table.Database, table.Definition.Name), (view ?? statement).Tables[position]);
            var isOnlyWritten = statement is PgStatement.Insert insert && insert.Table.Path == path
                && (insert.Conflict is null || NarrowStatements.OnlyUpserts(statement, table));
            var spans = isOnlyWritten ? [] : SpansOf(table, filters[path].FirstOrDefault());
            all[name] = spans is not null && all.GetValueOrDefault(name, []) is { } known ? [.. known, .. spans] : null;
        }

        return all;

        List<ReadSpan>? SpansOf(PgTable table, FilteredTable? filtered) =>
            filtered is not null && table.Definition is { Declaration: not null, Derived.Items.IsEmpty: true }
                ? new ReadSpanFinder(table, filtered, parameter).SpansOf(filtered.Conditions) : null;
    }

    private static IEnumerable<PgTerm> Split(PgTerm condition, string sign)
    {
        for (var open = new Stack<PgTerm>([condition]); open.TryPop(out var term);)
        {
            if (term is not PgTerm.Operator joined || joined.Sign != sign) yield return term;
            else foreach (var side in Enumerable.Reverse(joined.Sides)) open.Push(side);
        }
    }

    private static bool IsText(PgType type) => type == PgType.Text || type == PgType.Varchar;

    /// <summary>The value as a column of this type stores it. Null unless it is compared in exactly that form.</summary>
    private static object? Stored((object? Value, PgType Type) given, PgType type)
    {
        var isLiteral = given.Type == PgType.Unknown;
        return given.Value switch
        {
            double number when type.IsInteger && given.Type.IsInteger && Math.Abs(number) < 1L << 52 => number + 0.0,
            string text when type.IsInteger && isLiteral && long.TryParse(text, CultureInfo.InvariantCulture, out var whole) =>
                Stored(((double)whole, type), type),
            string text when type == PgType.Uuid && Guid.TryParse(text, out var uuid) => uuid.ToString(),
            string text when IsText(type) && (isLiteral || IsText(given.Type)) => text,
            _ => null,
        };
    }

    /// <summary>Each conjunct limits the rows by itself, so this takes the one that is likely to leave the fewest.</summary>
    private List<ReadSpan>? SpansOf(params PgTerm[] conditions)
    {
        StatementState.CheckStack();
        var conjuncts = conditions.SelectMany(condition => Split(condition, "and")).ToList();
        var comparisons = conjuncts.Select(ComparisonOf).OfType<Comparison>().ToList();
        var equalities = comparisons.FindAll(one => one.Sign == "=");
        return Points(equalities.Find(one => one.Column.Attribute.IsPrimaryKey))
            ?? Prefixes(equalities, minColumns: 2)
            ?? Points(equalities.Find(one => one.Column.Attribute.Indexed))
            ?? Range(comparisons)
            ?? conjuncts.Where(one => one is PgTerm.Operator { Sign: "or" }).Select(Union).FirstOrDefault(spans => spans is not null)
            ?? Prefixes(equalities, minColumns: 1);
    }

    private List<ReadSpan>? Union(PgTerm disjunction)
    {
        List<ReadSpan> all = [];
        foreach (var branch in Split(disjunction, "or"))
        {
            if (SpansOf(branch) is not { } spans) return null;
            all.AddRange(spans);
            if (all.Count > ReadSpan.MaxOfTable) return null;
        }

        return all;
    }

    private List<ReadSpan>? Points(Comparison? equality)
    {
        if (equality is null) return null;
        var keys = equality.Values.ConvertAll(value => KeyOf(equality.Column, value));
        return keys.Contains(null) ? null : keys.ConvertAll(key => new ReadSpan(equality.Column.Name, key, key));
    }

    private List<ReadSpan>? Range(List<Comparison> comparisons)
    {
        ReadSpan? range = null;
        foreach (var (column, sign, values) in comparisons)
        {
            if (sign == "=" || values is not [double bound] || column.Attribute is { IsPrimaryKey: false, Indexed: false }) continue;
            var inclusive = sign switch { ">" => bound + 1, "<" => bound - 1, _ => bound };
            var known = range ?? new ReadSpan(column.Name, null, null);
            if (known.Column != column.Name || KeyOf(column, inclusive) is not { } key) continue;
            range = sign[0] == '<' ? known with { To = key } : known with { From = key };
        }

        return range is { } only ? [only] : null;
    }

    /// <summary>Uses the multicolumn index that has equalities for the most leading columns.</summary>
    private List<ReadSpan>? Prefixes(List<Comparison> equalities, int minColumns)
    {
        var index = table.Definition.Indexes.Where(one => one is { Id: > 0, IsOfWords: false, IsInternal: false })
            .MaxBy(one => Leading(one).Count);
        if (index is null || Leading(index).Count < minColumns) return null;
        List<object[]> prefixes = [[]];
        foreach (var (_, _, values) in Leading(index))
        {
            if ((long)prefixes.Count * values.Count > MaxCombinations) return null;
            prefixes = [.. prefixes.SelectMany(prefix => values.Select(object[] (value) => [.. prefix, value]))];
        }

        return [.. prefixes.Select(prefix => ReadSpan.OfPrefix(table.Definition, index, prefix)), ReadSpan.OfUnindexed(index)];

        List<Comparison> Leading(DeclaredIndex one) =>
            [.. one.Attributes.Select(name => equalities.Find(each => each.Column.Name == name)).TakeWhile(each => each is not null).OfType<Comparison>()];
    }

    private Comparison? ComparisonOf(PgTerm condition) => condition switch
    {
        PgTerm.Operator { Sign: "in", Sides: [PgTerm.Named named, .. var items] } => Compared(named, "=", items.Select(ValueOf)),
        PgTerm.Quantified { Sign: "=", IsAll: false, Value: PgTerm.Named named } any => Compared(named, "=", ElementsOf(any.Among)),
        not PgTerm.Operator { Sign: "=" or "<" or "<=" or ">" or ">=" } => null,
        PgTerm.Operator { Sides: [PgTerm.Named named, var value] } test => Compared(named, test.Sign, [ValueOf(value)]),
        PgTerm.Operator { Sides: [var value, PgTerm.Named named] } test =>
            Compared(named, ExpressionMatcher.CommutatorOf(test.Sign)!, [ValueOf(value)]),
        _ => null,
    };

    private Comparison? Compared(PgTerm.Named named, string sign, IEnumerable<(object? Value, PgType Type)> operands)
    {
        var name = named.Path[^1].Value;
        if (!filtered.Owns(named) || table.Find(name) is not { } column || column.Name != name || !table.MayRead(column)) return null;
        var values = operands.Select(operand => Stored(operand, column.Type)).ToList();
        return values.Contains(null) ? null : new Comparison(column, sign, [.. values.OfType<object>()]);
    }

    private (object? Value, PgType Type) ValueOf(PgTerm term) => term switch
    {
        PgTerm.Constant constant => (constant.Value, constant.Type),
        PgTerm.Parameter given => parameter(given.Number),
        PgTerm.Cast { Sizes: [], Value: not PgTerm.Cast } cast => (Stored(ValueOf(cast.Value), cast.Type), cast.Type),
        _ => NotConstant,
    };

    private IEnumerable<(object? Value, PgType Type)> ElementsOf(PgTerm array)
    {
        if (array is PgTerm.Operator { Sign: "array" } listed) return listed.Sides.Select(ValueOf);
        if (array is PgTerm.Cast { Sizes: [], Value: not PgTerm.Cast, Type.Element: { } target } cast)
            return ElementsOf(cast.Value).Select(element => (Stored(element, target), target));
        var (value, type) = ValueOf(array);
        if (value is object?[] elements && type.Element is { } elementType) return elements.Select(element => (element, elementType));

        // Only a literal without quotes, escapes and nesting can be split at its commas.
        if (type == PgType.Unknown && value is string and ['{', .. var items, '}'] && items.All(IsPlain))
            return items.Split(',', StringSplitOptions.TrimEntries).Select(item => ((object?)item, type));
        return [NotConstant];

        static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is ',' or ' ' or '-' or '_' or '.' or '@';
    }

    private RecordKey? KeyOf(PgColumn column, object stored)
    {
        try
        {
            return KeyName.Of(SqlCodec.Encode(stored), column.Attribute.IsPrimaryKey ? table.Definition.KeyType : null).Key;
        }
        catch (KeyFormatException)
        {
            return null;
        }
    }

    /// <param name="Values">In their stored form. An equality holds for any of them.</param>
    private sealed record Comparison(PgColumn Column, string Sign, List<object> Values);
}
