using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Harper.Core.Schema;

/// <summary>All that SQL has declared in one database.</summary>
/// <param name="Declared">By the keys of their rows.</param>
/// <param name="Versions">Of each row, also of those whose declaration was dropped.</param>
internal sealed record DatabaseSchema(ImmutableSortedDictionary<string, Declaration> Declared, ImmutableDictionary<string, double> Versions)
{
    public static readonly DatabaseSchema None = new(ImmutableSortedDictionary.Create<string, Declaration>(StringComparer.Ordinal), []);

    /// <summary>Every update and delete asks, and a schema may have thousands of tables.</summary>
    private static readonly ConditionalWeakTable<DatabaseSchema, ILookup<string, (TableDeclaration, ForeignKeyDeclaration)>> References = [];

    private static readonly ConditionalWeakTable<DatabaseSchema, HashSet<string>> SequenceIds = [];

    public DatabaseDeclaration Database => Declared.GetValueOrDefault("database") as DatabaseDeclaration ?? new();

    /// <summary>The schemas within the database.</summary>
    public IEnumerable<DatabaseDeclaration> Inner => Declared.Values.OfType<DatabaseDeclaration>().Where(one => one.Name is not "");

    public IEnumerable<TableDeclaration> Tables => Declared.Values.OfType<TableDeclaration>().Where(table => table.StagedAs is null);

    public IEnumerable<SequenceDeclaration> Sequences => Declared.Values.OfType<SequenceDeclaration>();

    public IEnumerable<EnumDeclaration> Enums => Declared.Values.OfType<EnumDeclaration>();

    public IEnumerable<ViewDeclaration> Views => Declared.Values.OfType<ViewDeclaration>();

    /// <summary>The stages that hold write intents. Every read and write asks, so they are kept apart.</summary>
    public ImmutableList<TableDeclaration> IntentTables { get; private init; } = [];

    /// <summary>How many indexes and constraints have each name, so that choosing a new name need not read all tables.</summary>
    private ImmutableDictionary<string, int> PartNames { get; init; } = [];

    public TableDeclaration? Table(string name) => Declared.GetValueOrDefault($"table/{name}") as TableDeclaration;

    public SequenceDeclaration? Sequence(string name) => Declared.GetValueOrDefault($"sequence/{name}") as SequenceDeclaration;

    public bool HasSequenceWithId(string id) =>
        SequenceIds.GetOrAdd(this, static schema => [.. schema.Sequences.Select(sequence => sequence.Id)]).Contains(id);

    public EnumDeclaration? Enum(string name) => Declared.GetValueOrDefault($"enum/{name}") as EnumDeclaration;

    public ViewDeclaration? View(string name) => Declared.GetValueOrDefault($"view/{name}") as ViewDeclaration;

    public DatabaseDeclaration? InnerSchema(string prefix) => Declared.GetValueOrDefault($"schema/{prefix}") as DatabaseDeclaration;

    /// <summary>The beginning of a stored name that tells its schema; empty: it belongs to the database itself.</summary>
    public string PrefixOf(string name)
    {
        for (var dot = name.IndexOf('.'); dot >= 0; dot = name.IndexOf('.', dot + 1))
            if (InnerSchema(name[..(dot + 1)]) is { } inner) return inner.Name;
        return "";
    }

    /// <summary>The foreign keys that point at a table, each with the table that has it.</summary>
    public IEnumerable<(TableDeclaration Child, ForeignKeyDeclaration Key)> ReferencesTo(string table) => References.GetOrAdd(
        this, static schema => (from child in schema.Tables from key in child.ForeignKeys select (child, key)).ToLookup(one => one.key.Table))[table];

    /// <summary>Adds a declaration, or replaces the one of its kind and name.</summary>
    public DatabaseSchema With(Declaration declaration) => Replace(declaration.RowKey, declaration);

    public DatabaseSchema Without(Declaration declaration) => Replace(declaration.RowKey, null);

    /// <summary>The only way in which declarations change, because <see cref="PartNames"/> must follow. Null removes one.</summary>
    public DatabaseSchema Replace(string key, Declaration? declaration)
    {
        var names = PartNames.ToBuilder();
        foreach (var name in PartNamesOf(Declared.GetValueOrDefault(key)))
            if (--names[name] == 0) names.Remove(name);
        foreach (var name in PartNamesOf(declaration)) names[name] = names.GetValueOrDefault(name) + 1;
        var intents = IntentTables.RemoveAll(table => table.RowKey == key);
        return this with
        {
            Declared = declaration is null ? Declared.Remove(key) : Declared.SetItem(key, declaration),
            PartNames = names.ToImmutable(),
            IntentTables = declaration is TableDeclaration { Intents: not null } added ? intents.Add(added) : intents,
        };
    }

    /// <summary>False: no table has an index or a constraint of this name, which may begin with the prefix of a schema.</summary>
    public bool MayHaveIndexOrConstraint(string name) => PartNames.ContainsKey(LastPartOf(name));

    /// <summary>Takes a stored row.</summary>
    public DatabaseSchema With(SchemaRow row, double version) => Replace(row.Key, row.Declaration) with { Versions = Versions.SetItem(row.Key, version) };

    /// <summary>Forgets a row that is no longer stored.</summary>
    public DatabaseSchema Without(string key) => Replace(key, null) with { Versions = Versions.Remove(key) };

    /// <summary>
    /// What declarations name and what does not exist. Two transactions can bring that about, such as one that drops a table and one that adds a foreign
    /// key to it. So can a direction that lets only one of the two tables in.
    /// </summary>
    /// <param name="earlier">What was missing in this schema already is left out.</param>
    public IEnumerable<string> DanglingSince(DatabaseSchema earlier)
    {
        // Declarations that are only added take nothing away from the other tables.
        var changes = ChangesSince(earlier);
        var suspects = changes.Exists(change => change.Before is not null)
            ? Tables
            : changes.Select(change => change.After).OfType<TableDeclaration>().Where(table => table.StagedAs is null);
        var dangling = Dangling([.. suspects]).ToList();
        return dangling.Count == 0 ? dangling : dangling.Except(earlier.Dangling([.. earlier.Tables]));
    }

    /// <summary>The declarations that differ, in the order of their keys. Null: it does not exist on that side.</summary>
    public List<(Declaration? Before, Declaration? After)> ChangesSince(DatabaseSchema earlier)
    {
        var changes = new List<(Declaration?, Declaration?)>();
        using var left = earlier.Declared.GetEnumerator();
        using var right = Declared.GetEnumerator();
        var (hasLeft, hasRight) = (left.MoveNext(), right.MoveNext());
        while (hasLeft || hasRight)
        {
            var order = !hasLeft ? 1 : !hasRight ? -1 : string.CompareOrdinal(left.Current.Key, right.Current.Key);
            var before = order <= 0 ? left.Current.Value : null;
            var after = order >= 0 ? right.Current.Value : null;
            if (before != after) changes.Add((before, after));
            if (order <= 0) hasLeft = left.MoveNext();
            if (order >= 0) hasRight = right.MoveNext();
        }

        return changes;
    }

    private static string LastPartOf(string name) => name[(name.LastIndexOf('.') + 1)..];

    private static IEnumerable<string> PartNamesOf(Declaration? declaration) => declaration is not TableDeclaration table ? []
        : table.Indexes.Select(index => index.Name)
            .Concat(table.Checks.Select(check => check.Name))
            .Concat(table.ForeignKeys.Select(key => key.Name))
            .Select(LastPartOf);

    private IEnumerable<string> Dangling(List<TableDeclaration> tables) => (
        from table in tables
        from key in table.ForeignKeys
        let unique = Table(key.Table)?.Indexes.Where(index => index.IsUnique) ?? []
        where !unique.Any(index => index.Parts.Select(part => part.Column!).ToHashSet().SetEquals(key.ParentColumns))
        select $"the key of '{key.Table}' to which '{key.Name}' refers").Concat(
        from table in tables
        from column in table.Columns
        where column.Sequence is not null && Sequence(column.Sequence) is null
        select $"the sequence '{column.Sequence}'").Concat(
        from table in tables
        from column in table.Columns
        where column.Type.Family == TypeFamily.Enum && Enum(column.Type.EnumName)?.Labels.SequenceEqual(column.Type.Labels) != true
        select $"the type '{column.Type.EnumName}' as '{table.Name}' has it");
}
