using System.Globalization;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>A table of <c>pg_catalog</c> or <c>information_schema</c>. Its rows are made from the schemas when a statement reads it.</summary>
/// <param name="columns">
/// Each is <c>name:type</c>, or only a name for an oid. <paramref name="rows"/> gives those that begin with an asterisk. The others have the value after
/// <c>=</c>, null after <c>?</c>, and else false, zero or the empty letter where their type has one.
/// </param>
/// <param name="rows">Null: a node has no such things.</param>
internal sealed class CatalogTable(string name, string columns, Func<PgContext, IEnumerable<object?[]>>? rows = null)
    : PgRelation(new PgHome(name.Split('_')[0] is "pg" or "harper" ? PgCatalog.Own : PgCatalog.Standard), name)
{
    /// <summary>A column of each table of <c>pg_catalog</c> that <c>*</c> leaves out.</summary>
    public const string TableOid = "tableoid";

    public static readonly CatalogTable[] All = [.. RelationTables.All, .. SystemTables.All, .. StandardTables.All, .. ActivityTables.All, .. MergeTables.All];

    /// <summary>Its rows tell the types of columns.</summary>
    public bool NeedsSamples { get; init; }

    /// <summary>Gives the rows of a table for which other nodes must be asked.</summary>
    public Func<PgContext, Task<IEnumerable<object?[]>>>? Fetch { get; init; }

    public override string Kind => Schema == PgCatalog.Own ? "r" : "v";

    public override IEnumerable<PgAttribute> Shape => Columns.Select(column => new PgAttribute(column.Name, column.Type));

    /// <summary>The columns of its rows, also those that are not in its <see cref="Shape"/>.</summary>
    public IEnumerable<PgAttribute> Readable => Schema == PgCatalog.Own ? Shape.Append(new(TableOid, PgType.ObjectId)) : Shape;

    private (string Name, PgType Type, bool IsGiven, object? Value)[] Columns => field ??= [.. columns.Split(' ').Select(Parse)];

    public static object?[] Row(params object?[] values) => values;

    public static CatalogTable? Find(string schema, string name) => Array.Find(All, table => table.Name == name && table.Schema == schema);

    public static bool NamesSchema(string? column) =>
        column is "nspname" or "schemaname" or "schema_name" or "table_schema" or "constraint_schema" or "sequence_schema"
            or "routine_schema" or "specific_schema" or "trigger_schema" or "event_object_schema";

    /// <summary>A table of <c>information_schema</c> for the dialect of the other APIs; null: the source is none.</summary>
    public static RowSource? Standard(TableSource source, ISqlHost host) =>
        host.Scope.Find(source.Database, source.Table) is not null ? null
        : Find(PgCatalog.Standard, PgNames.Folded(source.Table.Value))
            ?.RowsFor(new PgContext(host, new PgSettings("", DatabaseName.Data.Value), DateTimeOffset.UnixEpoch));

    /// <param name="owners">Only their rows are needed; null: all are.</param>
    public RowSource RowsFor(PgContext context, CatalogOwner[]? owners = null) => new MadeRows(
        Readable.Select(column => column.Name), rows is null && Fetch is null ? 1 : 100, () => ReadAsync(owners is null ? context : context.Listing(owners)));

    private static (string, PgType, bool, object?) Parse(string column)
    {
        var parts = column.Trim('*', '?').Split(':', '=');
        var (type, value) = (PgType.Find(parts.ElementAtOrDefault(1) ?? "oid")!, parts.ElementAtOrDefault(2));
        return (parts[0], type, column[0] == '*', column[^1] == '?' ? null : type.Category switch
        {
            'B' => value == "t",
            'N' => SqlValue.Numeric(value ?? "0"),
            _ => value ?? (type == PgType.Letter ? "" : null),
        });
    }

    private static object? Held(object? value) => value switch
    {
        short or int or long => PgValue.Whole(Convert.ToInt64(value, CultureInfo.InvariantCulture), PgType.Int8),
        IEnumerable<int> numbers => numbers.Select(number => Held(number)).ToArray(),
        IEnumerable<long> numbers => numbers.Select(number => Held(number)).ToArray(),
        _ => value,
    };

    /// <summary>Refuses a listing that would omit a closed database. Drivers read the base catalogs when they connect, so those only warn.</summary>
    private void RequireAllDatabases(PgContext context)
    {
        var isBase = Name is "pg_database" or "pg_namespace" or "pg_class";
        if (rows is null || !(isBase || Array.Exists(Columns, column => NamesSchema(column.Name)))) return;
        try
        {
            context.Host.Node.RequireListed(null);
        }
        catch (OperationError unavailable) when (isBase && !context.Catalog.IsForDump)
        {
            context.Sessions?.Warn($"{Name} may be incomplete. {unavailable.Message}");
        }
    }

    private async IAsyncEnumerable<object?[]> ReadAsync(PgContext context)
    {
        RequireAllDatabases(context);
        var catalog = context.Catalog;
        foreach (var table in NeedsSamples ? catalog.Tables : [])
        {
            try
            {
                await table.SampleAsync(PendingRows.None).ConfigureAwait(false);
            }
            catch (OperationError away) when (away.Status is 502 or 503)
            {
                // The holders of one table must not hide all others. Its attributes without a type show as texts.
            }
        }

        var schemas = Enumerable.Range(0, Columns.Length).Where(place => NamesSchema(Columns[place].Name)).ToList();
        foreach (var given in Fetch is null ? rows?.Invoke(context) ?? [] : await Fetch(context).ConfigureAwait(false))
        {
            var next = 0;
            var row = Array.ConvertAll(Columns, column => column.IsGiven ? Held(given[next++]) : column.Value);
            if (Schema == PgCatalog.Own) row = [.. row, Held(Oid)];
            var own = schemas.FindAll(place => catalog.Settings.Database.Equals(row[place]));
            if (own is [])
            {
                yield return row;
                continue;
            }

            foreach (var listed in catalog.ListedAs) yield return [.. row.Select((value, place) => own.Contains(place) ? listed : value)];
        }
    }
}
