using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>All that SQL has declared in one database.</summary>
/// <param name="Declared">By the keys of their rows.</param>
/// <param name="Versions">Of each row, also of those whose declaration was dropped.</param>
internal sealed record DatabaseSchema(ImmutableSortedDictionary<string, Declaration> Declared, ImmutableDictionary<string, double> Versions)
{
    public static readonly DatabaseSchema None = new(ImmutableSortedDictionary.Create<string, Declaration>(StringComparer.Ordinal), []);

    /// <summary>Bounds the memory of <see cref="LastEdit"/>.</summary>
    private const int MaxEdits = 1000;

    public DatabaseDeclaration Database => Declared.GetValueOrDefault("database") as DatabaseDeclaration ?? new();

    /// <summary>The schemas within the database.</summary>
    public IEnumerable<DatabaseDeclaration> Inner => All<DatabaseDeclaration>().Where(one => one.Name is not "");

    public IEnumerable<TableDeclaration> Tables => Declared.Values.OfType<TableDeclaration>().Where(table => table.StagedAs is null);

    public IEnumerable<SequenceDeclaration> Sequences => All<SequenceDeclaration>();

    public IEnumerable<EnumDeclaration> Enums => All<EnumDeclaration>();

    public IEnumerable<TypeDeclaration> Types => All<CompositeDeclaration>().Concat<TypeDeclaration>(All<DomainDeclaration>());

    public IEnumerable<ViewDeclaration> Views => All<ViewDeclaration>();

    /// <summary>The stages that hold write intents. Every read and write asks, so they are kept apart.</summary>
    public ImmutableList<TableDeclaration> IntentTables { get; private init; } = [];

    /// <summary>The empty stages that stop the writers of eventually consistent tables during a rewrite (ADR 68).</summary>
    public ImmutableList<TableDeclaration> Fences { get; private init; } = [];

    /// <summary>New tables get local constraints, and advisory locks and notifications need no leader.</summary>
    public bool IsActiveActive { get; private init; }

    public bool HasOnlineChanges => !Index.Find(SchemaIndex.By.OnlineChanges, "").IsEmpty;

    /// <inheritdoc cref="Declaration.ExtendedFeature"/>
    public bool HasExtendedFeatures => !Index.Find(SchemaIndex.By.Extended, "").IsEmpty;

    public IEnumerable<RoutineDeclaration> Routines => All<RoutineDeclaration>();

    /// <summary>Every commit asks, so they are kept apart.</summary>
    public ImmutableArray<PublicationDeclaration> Publications { get; private init; } = [];

    /// <summary>The stored schema to which a session has added its own declarations, or null if this is that schema.</summary>
    public DatabaseSchema? Stored { get; init; }

    private SchemaIndex Index { get; init; } = SchemaIndex.Empty;

    /// <summary>The latest edits, by which a schema is compared with one that it was derived from.</summary>
    private Edit? LastEdit { get; init; }

    public bool IsBasedOn(DatabaseSchema? stored) => ReferenceEquals(Stored ?? this, stored);

    public TableDeclaration? Table(string name) => Declared.GetValueOrDefault($"table/{name}") as TableDeclaration;

    public SequenceDeclaration? Sequence(string name) => Declared.GetValueOrDefault($"sequence/{name}") as SequenceDeclaration;

    public bool HasSequenceWithId(string id) => !Index.Find(SchemaIndex.By.SequenceId, id).IsEmpty;

    public IEnumerable<SequenceDeclaration> SequencesOwnedBy(string table) => Find<SequenceDeclaration>(SchemaIndex.By.Owner, table);

    /// <summary>The tables with a default that may draw from a sequence.</summary>
    public IEnumerable<TableDeclaration> TablesDrawingFrom(string sequence) =>
        Find<TableDeclaration>(SchemaIndex.By.Sequence, sequence).Union(Find<TableDeclaration>(SchemaIndex.By.NextvalDefault, ""));

    public IEnumerable<TableDeclaration> TablesWithEnum(string type) => Find<TableDeclaration>(SchemaIndex.By.EnumType, type);

    /// <summary>What has a column or parameter of a type, or may cast to it.</summary>
    public IEnumerable<Declaration> MentioningType(string type) => Find<Declaration>(SchemaIndex.By.TypeUser, type);

    public IEnumerable<TableDeclaration> ChildrenOf(string table) => Find<TableDeclaration>(SchemaIndex.By.Parent, table);

    public EnumDeclaration? Enum(string name) => Declared.GetValueOrDefault($"enum/{name}") as EnumDeclaration;

    public ViewDeclaration? View(string name) => Declared.GetValueOrDefault($"view/{name}") as ViewDeclaration;

    public PublicationDeclaration? Publication(string name) => Declared.GetValueOrDefault(PublicationDeclaration.Prefix + name) as PublicationDeclaration;

    public bool Publishes(TableDeclaration? table)
    {
        foreach (var publication in Publications)
            if (table is not null && publication.Includes(table, this)) return true;
        return false;
    }

    public RoutineDeclaration? Routine(string id) => Declared.GetValueOrDefault($"routine/{id}") as RoutineDeclaration;

    public IEnumerable<RoutineDeclaration> Overloads(string name) => Find<RoutineDeclaration>(SchemaIndex.By.RoutineName, name);

    public IEnumerable<Declaration> UsersOfRoutine(string id) => Find<Declaration>(SchemaIndex.By.RoutineUser, id);

    public DatabaseDeclaration? InnerSchema(string prefix) => Declared.GetValueOrDefault($"schema/{prefix}") as DatabaseDeclaration;

    /// <summary>The beginning of a stored name that tells its schema; empty: it belongs to the database itself.</summary>
    public string PrefixOf(string name)
    {
        for (var dot = name.IndexOf('.'); dot >= 0; dot = name.IndexOf('.', dot + 1))
            if (InnerSchema(name[..(dot + 1)]) is { } inner) return inner.Name;
        return "";
    }

    /// <summary>The foreign keys that point at a table, each with the table that has it.</summary>
    public IEnumerable<(TableDeclaration Child, ForeignKeyDeclaration Key)> ReferencesTo(string table) =>
        from child in ChildrenOf(table) from key in child.ForeignKeys where key.Table == table select (child, key);

    /// <summary>Adds a declaration, or replaces the one of its kind and name.</summary>
    public DatabaseSchema With(Declaration declaration) => Replace(declaration.RowKey, declaration);

    public DatabaseSchema Without(Declaration declaration) => Replace(declaration.RowKey, null);

    /// <summary>The tables that a foreign key joins to this one, although their writes commit elsewhere.</summary>
    public IEnumerable<TableDeclaration> RelatedOfOtherConsistency(TableDeclaration table) => table.ForeignKeys.Select(key => Table(key.Table))
        .OfType<TableDeclaration>().Concat(ChildrenOf(table.Name)).Where(other => other.Placement != table.Placement);

    /// <summary>The only way in which declarations change, because <see cref="Index"/> must follow. Null removes one.</summary>
    public DatabaseSchema Replace(string key, Declaration? declaration) => this with
    {
        Declared = declaration is null ? Declared.Remove(key) : Declared.SetItem(key, declaration),
        Index = Index.Replace(key, Declared.GetValueOrDefault(key), declaration),
        IntentTables = IntentTables.RemoveAll(table => table.RowKey == key)
            .AddRange(declaration is TableDeclaration { Intents: not null } added ? [added] : []),
        Fences = Fences.RemoveAll(table => table.RowKey == key).AddRange(declaration is TableDeclaration { IsFence: true } fence ? [fence] : []),
        IsActiveActive = key == "database" ? declaration is DatabaseDeclaration { Placement.HasLocalConstraints: true } : IsActiveActive,
        Publications = declaration is PublicationDeclaration publication
            ? Publications.RemoveAll(one => one.RowKey == key).Add(publication)
            : Publications.RemoveAll(one => one.RowKey == key),
        LastEdit = new Edit(key, LastEdit?.Count < MaxEdits ? LastEdit : null),
    };

    /// <summary>The tables that may have an index or a constraint of this name, which begins with the prefix of their schema.</summary>
    public IEnumerable<TableDeclaration> TablesWithPart(string name)
    {
        // One schema for each tenant repeats every name, so only the range of this schema is read.
        var (keys, start) = (Index.Find(SchemaIndex.By.PartName, SchemaIndex.LastPartOf(name)), $"table/{PrefixOf(name)}");
        var found = keys.IndexOf(start);
        for (var at = found < 0 ? ~found : found; at < keys.Count && keys[at].StartsWith(start, StringComparison.Ordinal); at++)
            yield return (TableDeclaration)Declared[keys[at]];
    }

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
        var changes = ChangesSince(earlier);
        var suspects = changes.Select(change => change.After).OfType<TableDeclaration>().Where(table => table.StagedAs is null)
            .Union(changes.SelectMany(change => DependentsOf(change.Before)));
        var dangling = Dangling([.. suspects]).ToList();
        return dangling.Count == 0 ? dangling : dangling.Except(earlier.Dangling([.. earlier.Tables]));
    }

    /// <summary>The declarations that differ, in the order of their keys. Null: it does not exist on that side.</summary>
    public List<(Declaration? Before, Declaration? After)> ChangesSince(DatabaseSchema earlier)
    {
        var keys = KeysEditedSince(earlier) ?? [.. earlier.Declared.Keys, .. Declared.Keys];
        return
        [
            .. keys.Where(key => earlier.Declared.GetValueOrDefault(key) != Declared.GetValueOrDefault(key)).Order(StringComparer.Ordinal)
                .Select(key => (earlier.Declared.GetValueOrDefault(key), Declared.GetValueOrDefault(key))),
        ];
    }

    /// <summary>Null: the two schemas have no recent edit in common.</summary>
    private HashSet<string>? KeysEditedSince(DatabaseSchema earlier)
    {
        HashSet<string> keys = [];
        var (one, other) = (LastEdit, earlier.LastEdit);
        while (one is not null && other is not null)
        {
            if (one == other) return keys;
            if (one.Count < other.Count) (one, other) = (other, one);
            keys.Add(one.Key);
            one = one.Previous;
        }

        return null;
    }

    private IEnumerable<T> All<T>() where T : Declaration => Find<T>(SchemaIndex.By.Kind, typeof(T).Name);

    private IEnumerable<T> Find<T>(SchemaIndex.By by, string name) where T : Declaration =>
        Index.Find(by, name) is { IsEmpty: false } keys ? keys.Select(key => (T)Declared[key]) : [];

    private IEnumerable<TableDeclaration> DependentsOf(Declaration? declaration) => declaration switch
    {
        TableDeclaration => ChildrenOf(declaration.Name),
        SequenceDeclaration => TablesDrawingFrom(declaration.Name),
        RoutineDeclaration routine => UsersOfRoutine(routine.Id).OfType<TableDeclaration>(),
        EnumDeclaration => TablesWithEnum(declaration.Name),
        _ => [],
    };

    private IEnumerable<string> Dangling(List<TableDeclaration> tables) => (
        from table in tables
        from key in table.ForeignKeys
        let unique = Table(key.Table)?.Indexes.Where(index => index.IsUnique) ?? []
        where !unique.Any(index => index.Parts.Select(part => part.Column!).ToHashSet().SetEquals(key.ParentColumns))
        select $"the key of '{key.Table}' to which '{key.Name}' refers").Concat(
        from table in tables
        where table.RequiredRoutines.Any(id => Routine(id) is null)
        select $"a function that '{table.Name}' uses").Concat(
        from table in tables
        from column in table.Columns
        where column.Sequence is not null && Sequence(column.Sequence) is null
        select $"the sequence '{column.Sequence}'").Concat(
        from table in tables
        from column in table.Columns
        where column.Type.Family == TypeFamily.Enum && Enum(column.Type.EnumName)?.Labels.SequenceEqual(column.Type.Labels) != true
        select $"the type '{column.Type.EnumName}' as '{table.Name}' has it");

    private sealed class Edit(string key, Edit? previous)
    {
        public string Key => key;

        public Edit? Previous { get; } = previous;

        public int Count { get; } = (previous?.Count ?? 0) + 1;
    }
}
