using System.Runtime.CompilerServices;
using Harper.Core.Identity;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Planning;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Indexes;

/// <summary>A complete index of a table, with the place of its entries.</summary>
/// <param name="Stored">Null for the primary key, and for the index of a single attribute, which has no nulls and cuts long values.</param>
internal sealed record TableIndex(TableDefinition Table, BoundIndex Bound, DeclaredIndex? Stored, string Name, byte[] Prefix)
{
    private static readonly ConditionalWeakTable<TableDefinition, TableIndex[]> OfTables = [];

    public IndexColumn[] Columns => Bound.Columns;

    public bool IsTyped => !Columns[0].IsStored;

    public bool IsInverted => Bound.Source.IsInverted;

    /// <summary>The indexes that a statement may use. One with a column that the caller cannot read would reveal that column's order.</summary>
    public static TableIndex[] AllOf(BoundTable table, SqlRun run)
    {
        var (database, definition) = (table.Source.Database, table.Definition);
        if (!run.IsTyped || table.Rows is not null || definition is not { Declaration: not null, IsPending: false }) return [];
        if (!definition.Allows(TableFeature.IndexAlone)) return [];
        if (!OfTables.TryGetValue(definition, out var all))
        {
            if (LayersOf(table, run) is not [.., { Dialect: IIndexBinder binder }]) return [];
            OfTables.AddOrUpdate(definition, all = [.. Typed(database, definition, binder), .. OfStoredValues(database, definition, binder)]);
        }

        return Array.FindAll(all, index => index.Bound.Source.Columns.All(name => run.Host.Scope.MayRead(database, definition, name)));
    }

    /// <summary>The table in the statement's snapshot, after its write intents. Empty if its entries cannot be read there.</summary>
    public static TableStore[] LayersOf(BoundTable table, SqlRun run)
    {
        var view = run.Host.Scope.ViewWithHiddenRows(table.Source.Database);
        return view.Catalog.Find(table.Definition.Name) is { } current ? view.LayersOf(current) : [];
    }

    /// <param name="keys">Without the prefix of the index.</param>
    /// <param name="arePoints">Each range has one value in all columns.</param>
    public IndexSpans SpansOf(KeySet keys, bool arePoints) =>
        new(Table, Stored, Name, Prefix, [.. keys.Ranges.Select(range => StretchOf(range.Start, range.End, arePoints))]);

    private Stretch StretchOf(byte[] start, byte[] end, bool isPoint) => Prefix.Length == StoreKeys.TablePrefix
        ? new Stretch(Name, RowKeyOf(start), RowKeyOf(end), Values: 0) { IsPoint = true }
        : new Stretch(Name, [.. Prefix, .. start], [.. Prefix, .. end], IsInverted ? 1 : Columns.Length)
        {
            IsPoint = isPoint,
            IsPartial = IsInverted || Bound.Predicate is not null,
        };

    /// <summary>The key of a row is neither escaped nor terminated. The least key after it has one more zero.</summary>
    private byte[] RowKeyOf(byte[] bound)
    {
        if (bound is not [.. var escaped, 0, var last]) return [.. Prefix, .. bound];
        var key = new ByteBuilder(bound.Length + Prefix.Length).Bytes(Prefix);
        for (var at = 0; at < escaped.Length; at += escaped[at] == 0 ? 2 : 1) key.Byte(escaped[at]);
        return (last == 0 ? key : key.Byte(0)).Written.ToArray();
    }

    private static IEnumerable<TableIndex> Typed(DatabaseName database, TableDefinition table, IIndexBinder binder)
    {
        foreach (var typed in TypedIndex.AllOf(table))
        {
            var stored = table.Indexes.FirstOrDefault(index => index.Id > 0 && index.Recipe == typed.Recipe);
            if (stored is not null && binder.Bind(database, typed) is { } bound)
                yield return new TableIndex(table, bound, stored, typed.Declaration.Name, PrefixOf(table, stored));
        }
    }

    private static IEnumerable<TableIndex> OfStoredValues(DatabaseName database, TableDefinition table, IIndexBinder binder)
    {
        foreach (var stored in table.Indexes.Where(index => index is { Id: > 0, IsOfWords: false }))
            if (Bind(stored.Attributes) is { } bound) yield return new TableIndex(table, bound, stored, stored.Name, PrefixOf(table, stored));
        foreach (var attribute in table.Attributes.Where(attribute => attribute.Indexed || attribute.IsPrimaryKey))
        {
            var prefix = attribute.IsPrimaryKey ? StoreKeys.Table(table.Id) : StoreKeys.Attribute(table.Id, attribute.Id);
            if (Bind([attribute.Name]) is { } bound) yield return new TableIndex(table, bound, null, attribute.Name, prefix);
        }

        BoundIndex? Bind(IReadOnlyList<string> names)
        {
            if (!names.All(name => table.Declaration!.Find(name) is { Type.HasKeyOrder: true })) return null;
            var declaration = new IndexDeclaration("", IndexRole.Plain, [.. names.Select(name => new IndexPart(name) { AreNullsFirst = true })]);
            if (binder.Bind(database, new TypedIndex(table.Declaration!, declaration)) is not { } bound) return null;
            return bound with { Columns = Array.ConvertAll(bound.Columns, column => column with { IsStored = true }) };
        }
    }

    private static byte[] PrefixOf(TableDefinition table, DeclaredIndex index) => StoreKeys.Attribute(DeclaredIndex.SpaceOf(table.Id), index.Id);
}
