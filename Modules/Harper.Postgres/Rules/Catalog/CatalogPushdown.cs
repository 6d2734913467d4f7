using System.Globalization;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Works out from the equalities of a SELECT which owners the rows of a catalog table can have, as in <c>attrelid = 'dog'::regclass</c>. The engine
/// still tests every condition, so too many owners only cost time.
/// </summary>
internal sealed class CatalogPushdown(PgScope outer)
{
    private const int MaxNameBytes = 63;

    /// <summary>The columns that hold an OID of their row's owner.</summary>
    private static readonly HashSet<string> OidColumns =
    [
        "pg_class.oid", "pg_attribute.attrelid", "pg_index.indrelid", "pg_index.indexrelid", "pg_constraint.oid", "pg_constraint.conrelid",
        "pg_attrdef.oid", "pg_attrdef.adrelid", "pg_description.objoid", "pg_sequence.seqrelid", "pg_trigger.tgrelid",
    ];

    /// <summary>The columns that hold the name of a relation of their row's owner.</summary>
    private static readonly HashSet<string> NameColumns =
    [
        "pg_class.relname", "pg_tables.tablename", "pg_indexes.tablename", "pg_indexes.indexname", "pg_views.viewname",
        "tables.table_name", "columns.table_name", "views.table_name", "table_constraints.table_name", "key_column_usage.table_name",
    ];

    private readonly PgCatalog _catalog = outer.Statement.Context.Catalog;
    private readonly List<(Source From, Source To)> _links = [];

    /// <param name="alias">The engine's name for the table, by which correlated subqueries find the result.</param>
    /// <returns>Null: all rows are needed.</returns>
    public CatalogOwner[]? OwnersOf(PgFrom.Table table, string alias, PgFrom? from, PgTerm? where)
    {
        if (from is null || outer.Statement.IsDescribed || !IsPlain(from)) return null;
        var sources = Collect(from);
        Note(where, sources, only: null);
        while (_links.Find(link => link is { From.Owners: not null, To.Owners: null }) is { To: { } next } found) next.Owners = found.From.Owners;
        if (sources.Find(source => ReferenceEquals(source.Written, table)) is not { Owners: { } owners, Table: { } own }) return null;
        _catalog.PushedDown[alias] = (own, owners);
        return owners;
    }

    private static bool IsPlain(PgFrom from) => from is not PgFrom.Join join
        || (join is { Alias: null, Using: null } and ({ Kind: JoinKind.Inner } or { Kind: JoinKind.Left, Right: not PgFrom.Join })
            && IsPlain(join.Left) && IsPlain(join.Right));

    private static bool IsConstant(PgTerm term) => term switch
    {
        PgTerm.Cast cast => IsConstant(cast.Value),
        PgTerm.Function { Name: "to_regclass" or "quote_ident", Arguments: [var name] } => IsConstant(name),
        _ => term is PgTerm.Constant or PgTerm.Parameter,
    };

    private static (Source Source, bool IsOid)? KeyColumn(PgTerm term, List<Source> sources)
    {
        if (term is not PgTerm.Named { Path: { Length: <= 2 } path }) return null;
        foreach (var source in sources.Where(source => path.Length == 1 || source.Name == path[0].Value))
        {
            if (source.Written is PgFrom.Function { Columns: [var only] } && source.Owners is not null && only.Value == path[^1].Value) return (source, true);
            var column = $"{source.Table?.Name}.{path[^1]}";
            if (OidColumns.Contains(column) || NameColumns.Contains(column)) return (source, OidColumns.Contains(column));
        }

        return null;
    }

    private List<Source> Collect(PgFrom from)
    {
        if (from is not PgFrom.Join join) return [new Source(from, CatalogTableOf(from)) { Owners = OwnersListedBy(from) }];
        List<Source> sources = [.. Collect(join.Left), .. Collect(join.Right)];

        // The condition of a left join removes no row of its left side.
        Note(join.On, sources, only: join.Kind == JoinKind.Left ? sources[^1] : null);
        return sources;
    }

    /// <summary>pg_dump names the tables that it wants as <c>unnest('{1,2}'::oid[]) AS src(tbloid)</c>.</summary>
    private CatalogOwner[]? OwnersListedBy(PgFrom from)
    {
        if (from is not PgFrom.Function { Columns: [_], Call: { Name: "unnest", Arguments: [var list] } } || !IsConstant(list)) return null;
        if (TryLower(list) is not { Value: Literal { Value: object?[] oids } } || !Array.TrueForAll(oids, oid => oid is double and >= 0d)) return null;
        return [.. oids.SelectMany(oid => OwnersOf((long)(double)oid!)).Distinct()];
    }

    private CatalogTable? CatalogTableOf(PgFrom from) =>
        from is PgFrom.Table { Columns: [], Path: var path } && !(path is [var name] && outer.Common.ContainsKey(name.Value))
            ? _catalog.Find(path) as CatalogTable : null;

    private void Note(PgTerm? condition, List<Source> sources, Source? only)
    {
        if (condition is PgTerm.Operator { Sign: "and" } all)
        {
            foreach (var part in all.Sides) Note(part, sources, only);
        }

        if (condition is not PgTerm.Operator { Sign: "=" or "in", Sides: [var left, var right] }) return;
        foreach (var (side, other) in new[] { (left, right), (right, left) })
        {
            // The type of a column is never the row type of a table that nothing else uses, and pg_type can leave those out.
            if (side is PgTerm.Named { Path: [var alias, { Value: "oid" }] } && other is PgTerm.Named { Path: [.., { Value: "atttypid" }] }
                && sources.Find(one => one.Name == alias.Value) is { Table.Name: "pg_type" } types && (only ?? types) == types)
                types.Owners = [];
            if (KeyColumn(side, sources) is not var (source, isOid) || (only is not null && only != source)) continue;
            if (isOid && KeyColumn(other, sources) is (var linked, true)) _links.Add((linked, source));
            else source.Owners ??= OwnersOf(other, isOid, sources);
        }
    }

    private CatalogOwner[]? OwnersOf(PgTerm term, bool isOid, List<Source> sources)
    {
        var isOuterColumn = term is PgTerm.Named { Path: [var table, _] } && table.Among(sources, source => source.Name) is [];
        if (!(isOuterColumn || IsConstant(term)) || TryLower(term) is not { } value) return null;
        return value.Value switch
        {
            Column { Table: [var alias] } column when isOid && _catalog.PushedDown.TryGetValue(alias, out var pushed)
                && OidColumns.Contains($"{pushed.Table.Name}.{column.Name}") => pushed.Owners,
            Literal { Value: double oid and >= 0 } when isOid => OwnersOf((long)oid),
            Literal { Value: string text } when isOid && uint.TryParse(text, CultureInfo.InvariantCulture, out var oid) => OwnersOf(oid),
            Literal { Value: string name } when !isOid && value.Type != PgType.Bpchar && Encoding.UTF8.GetByteCount(name) < MaxNameBytes =>
                [.. _catalog.Index.OwnersOf(name)],
            _ => null,
        };
    }

    private CatalogOwner[] OwnersOf(long oid) => _catalog.Index.OwnerOf(oid) is { } owner ? [owner] : [];

    private Typed? TryLower(PgTerm term)
    {
        try
        {
            return outer.Inner(PgNamespace.None).Lower(term);
        }
        catch (OperationError error) when (error.Sql is not null)
        {
            // The condition itself reports this when it is lowered.
            return null;
        }
    }

    private sealed class Source(PgFrom written, CatalogTable? table)
    {
        public PgFrom Written => written;

        public CatalogTable? Table => table;

        public string? Name => written.Alias ?? (written as PgFrom.Table)?.Path[^1].Value ?? (written as PgFrom.Function)?.Call.Name;

        public CatalogOwner[]? Owners { get; set; }
    }
}
