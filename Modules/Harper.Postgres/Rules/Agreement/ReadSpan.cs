using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A range of the primary key or of an indexed column that a serializable transaction has read.</summary>
/// <param name="From">Inclusive, like <paramref name="To"/>. Null is unbounded.</param>
internal readonly record struct ReadSpan(string Column, RecordKey? From, RecordKey? To)
{
    /// <summary>Other commits wait during the comparison, so a span with more rows counts as the whole table.</summary>
    private const int MaxRows = 10_000;

    public static ReadSpan OfKey(TableDefinition table, RecordKey key) => new(table.PrimaryKey, key, key);

    /// <summary>The spans outside of which no row can affect a statement. Null if it may depend on the whole table.</summary>
    /// <param name="parameter">Gives the value and type of a parameter by its number.</param>
    public static List<ReadSpan>? Of(PgStatement statement, PgTable table, Func<int, (object? Value, PgType Type)> parameter)
    {
        var where = statement switch
        {
            PgStatement.Read { Query: PgQuery.Select { With: [], From: PgFrom.Table { Columns: [] } } select } => select.Where,
            PgStatement.Change { From: null } change => change.Where,
            _ => null,
        };
        if (where is null || statement.Tables.Count != 1 || table.Definition is not { Declaration: not null, Derived.Items.IsEmpty: true }) return null;

        List<ReadSpan>? points = null;
        ReadSpan? range = null;
        foreach (var condition in Conjuncts(where))
        {
            if (condition.Sides is not [PgTerm.Named named, _, ..] || table.Find(named.Path[^1].Value) is not { } column) continue;
            if (column.Attribute is { IsPrimaryKey: false, Indexed: false }) continue;
            var step = condition.Sign switch { ">" => 1, "<" => -1, _ => 0 };
            var keys = condition.Sides.Skip(1).Select(term => KeyOf(table, column, ValueOf(term), step)).ToList();
            if (keys.Contains(null)) continue;
            if (condition.Sign is "=" or "in")
            {
                if (points is null || column.Attribute.IsPrimaryKey) points = keys.ConvertAll(key => new ReadSpan(column.Name, key, key));
            }
            else if (condition.Sign is "<" or "<=" or ">" or ">=" && column.Type.Form == PgForm.Whole)
            {
                var known = range ?? new ReadSpan(column.Name, null, null);
                if (known.Column == column.Name) range = condition.Sign[0] == '<' ? known with { To = keys[0] } : known with { From = keys[0] };
            }
        }

        return points ?? (range is { } only ? [only] : null);

        (object? Value, PgType Type) ValueOf(PgTerm term) => term switch
        {
            PgTerm.Constant constant => (constant.Value, constant.Type),
            PgTerm.Parameter given => parameter(given.Number),
            _ => (null, PgType.Unknown),
        };
    }

    /// <summary>Whether a row of the span may have been inserted, updated or deleted between two snapshots.</summary>
    public bool HasChanged(TableDefinition table, IReadView then, IReadView now)
    {
        if (now.Catalog.Find(table.Name) is not { } current || current.Id != table.Id) return true;
        if (Column != table.PrimaryKey && (table.Find(Column) is not { Indexed: true } || current.Find(Column) is not { Indexed: true })) return true;
        return KeysIn(then, table).Concat(KeysIn(now, current)).Index()
            .Any(row => row.Index > 2 * MaxRows || then.ReadRow(table, row.Item)?.Latest != now.ReadRow(current, row.Item)?.Latest);
    }

    private static IEnumerable<PgTerm.Operator> Conjuncts(PgTerm condition) => condition switch
    {
        PgTerm.Operator { Sign: "and" } all => all.Sides.SelectMany(Conjuncts),
        PgTerm.Operator one => [one],
        _ => [],
    };

    /// <summary>Null unless the value is compared exactly as it is stored.</summary>
    /// <param name="step">Makes an exclusive bound of integers inclusive.</param>
    private static RecordKey? KeyOf(PgTable table, PgColumn column, (object? Value, PgType Type) given, int step)
    {
        object? stored = given.Value switch
        {
            double number when column.Type.Form == PgForm.Whole && given.Type.Form == PgForm.Whole && Math.Abs(number) < 1L << 52 => number + step,
            string text when column.Type == PgType.Uuid && Guid.TryParse(text, out var uuid) => uuid.ToString(),
            string text when (column.Type == PgType.Text || column.Type == PgType.Varchar) && given.Type != PgType.Bpchar => text,
            _ => null,
        };
        if (stored is null) return null;
        try
        {
            return KeyName.Of(SqlCodec.Encode(stored), column.Attribute.IsPrimaryKey ? table.Definition.KeyType : null).Key;
        }
        catch (KeyFormatException)
        {
            return null;
        }
    }

    private static ReadOnlyMemory<byte>? BoundOf(RecordKey? key) =>
        key is { } bound ? new ReadOnlyMemory<byte>(bound.Span.ToArray()) : default(ReadOnlyMemory<byte>?);

    private IEnumerable<RecordKey> KeysIn(IReadView view, TableDefinition table)
    {
        if (Column != table.PrimaryKey)
        {
            using var entries = view.ScanIndex(table, table.Find(Column)!, new IndexRange(BoundOf(From), To: BoundOf(To)));
            while (entries.MoveNext()) yield return entries.Current.Key;
            yield break;
        }

        if (From is { } first) yield return first;
        if (From == To) yield break;
        using var rows = view.Scan(table, after: From);
        while (rows.MoveNext() && (To is not { } last || rows.Current.Key.CompareTo(last) <= 0)) yield return rows.Current.Key;
    }
}
