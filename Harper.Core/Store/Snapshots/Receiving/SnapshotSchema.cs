using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

/// <summary>
/// Gives the tables of a snapshot the receiver's definitions, under the source's IDs. The receiver's definitions already combine
/// what peers have announced with its own schema files. Tables created by DDL follow their catalog rows instead.
/// </summary>
internal sealed class SnapshotSchema(int lastReceivedTable)
{
    /// <summary>The table that continues each table of the live database, by the incarnation of the latter.</summary>
    private readonly Dictionary<Guid, TableState?> _successors = [];

    /// <summary>Tables with greater IDs were created here.</summary>
    public int LastReceivedTable => lastReceivedTable;

    /// <inheritdoc cref="DatabaseCatalog.Successors"/>
    public ImmutableDictionary<Guid, Guid> Successors =>
        _successors.ToImmutableDictionary(each => each.Key, each => each.Value?.Definition.Incarnation ?? Guid.Empty);

    /// <summary>Removes from the definitions what holds only on the source.</summary>
    public static void Adopt(CommitGroup group, TableFilter filter)
    {
        foreach (var table in group.State.Tables.Values)
        {
            if (!filter.Allows(table.Name)) throw new SnapshotException($"it has the table '{table.Name}', which this node does not take");
            var definition = table.Definition with { Incarnation = group.State.NewGuid() };
            if (definition.Declaration is { } declared)
            {
                var spec = DeclaredTables.SpecOf(declared);
                definition = definition with { Exported = spec.Exported, ExportPath = spec.ExportPath, HasNoTopics = spec.HasNoTopics };
            }
            else if (!definition.IsOfSql)
            {
                definition = definition with { Replicate = null };
            }

            TableChanges.Become(group, table, table.Stored with { Definition = definition, Declared = definition.IsOfSql });
        }
    }

    /// <summary>May be repeated whenever the live database's definitions have changed.</summary>
    public void Merge(CommitGroup group, StoredTable[] ownTables)
    {
        foreach (var lives in ownTables.OrderBy(own => own.Definition.Id).GroupBy(own => own.Definition.Name))
        {
            var last = lives.FirstOrDefault(own => own.DroppedAt is null) ?? lives.Last();
            foreach (var earlier in lives.Where(own => !ReferenceEquals(own, last)))
            {
                _successors.TryAdd(earlier.Definition.Incarnation, null);
                if (_successors[earlier.Definition.Incarnation] is { IsDropped: false, Definition.IsOfSql: false } table) TableChanges.Drop(group, table);
            }

            _successors[last.Definition.Incarnation] = last.Definition.IsOfSql ? MergeDeclared(group, last.Definition) : Merge(group, last);
        }
    }

    public void KeepGeneratedKeys(CommitGroup group, DatabaseState live)
    {
        foreach (var own in live.ById.Values)
        {
            if (own.IsSchema || own.Name == HiddenTables.Sequences) _successors[own.Definition.Incarnation] = group.State.FindRows(own.Name);
            if (own.KeyMarks.All.Count == 0 || _successors.GetValueOrDefault(own.Definition.Incarnation) is not { } table) continue;
            var (key, value) = (new ByteBuilder(16), new ByteBuilder(64).Number(table.Rows));
            MetaKeys.Write(key, MetaKind.RowCount, table.Id);
            foreach (var mark in own.KeyMarks.All) value.Double(mark);
            MetaKeys.Put(group.Batch, key.Written, value);
        }
    }

    private static TableState? MergeDeclared(CommitGroup group, TableDefinition own)
    {
        if (group.State.Tables.GetValueOrDefault(own.Name) is not { } table) return null;
        if (table.Definition.Declaration?.Life.Line != own.Declaration?.Life.Line) throw Conflict(own);
        if (own is { Exported: true, Declaration.IsExported: false } or { ExportPath: not null } or { HasNoTopics: true })
        {
            var exported = table.Definition with { Exported = own.Exported, ExportPath = own.ExportPath, HasNoTopics = own.HasNoTopics };
            TableChanges.Become(group, table, table.Stored with { Definition = exported });
        }

        return table.Definition.Began == own.Began ? table : null;
    }

    private TableState Merge(CommitGroup group, StoredTable own)
    {
        var definition = own.Definition;
        var table = _successors.GetValueOrDefault(definition.Incarnation) ?? group.State.Tables.GetValueOrDefault(definition.Name);
        if (table is null) table = TableChanges.Create(group, TableSpec.Of(definition), own.Declared);
        else if (table.IsDropped) return own.DroppedAt is null ? throw Conflict(definition) : table;
        else if (!Fits(table, own)) throw Conflict(definition);

        Redefine(group, table, own);
        if (own.DroppedAt is null) return table;
        TableChanges.Drop(group, table);
        TableChanges.Become(group, table, table.Stored with { DroppedAt = own.DroppedAt });
        return table;
    }

    /// <summary>Whether a row-by-row copy would have stored the same rows in this node's table.</summary>
    private bool Fits(TableState table, StoredTable stored)
    {
        var (received, own) = (table.Definition, stored.Definition);
        if (received.IsOfSql || received.Name != own.Name) return false;
        if (stored.DroppedAt is not null) return received.Born <= own.Born;
        return received.PrimaryKey == own.PrimaryKey
            && (received.Began, received.DroppedUpTo) == (own.Began, own.DroppedUpTo)
            && (own.SchemaDefined || !received.SchemaDefined)
            && (own.Replicate != false || table.Id > lastReceivedTable)
            && FormerNames.AreSame(FormerNames.In(received.NestedTypes), FormerNames.In(own.NestedTypes));
    }

    /// <summary>Keeps the indexes that both nodes have, drops those of the source alone, and starts to build the others.</summary>
    private static void Redefine(CommitGroup group, TableState table, StoredTable own)
    {
        var (before, formerLast) = (table.Definition, table.Stored.LastAttributeId);
        var last = formerLast;
        var attributes = own.Definition.Attributes.Select(Numbered).ToList();
        if (!own.Definition.SchemaDefined)
        {
            attributes.AddRange(before.Attributes.Where(each => own.Definition.Find(each.Name) is null && own.FindDropped(each.Name) is null));
            attributes.Sort((one, other) => one.Id - other.Id);
        }

        var ownIndexes = own.Definition.Indexes.Where(index => index.IsOwn).ToList();
        var after = own.Definition with
        {
            Id = table.Id,
            Incarnation = before.Incarnation,
            Attributes = [.. attributes],
            Indexes =
            [
                .. before.Indexes.Select(index => index with { IsOwn = ownIndexes.Exists(index.IsSameAs) }),
                .. ownIndexes.Where(index => !before.Indexes.Any(index.IsSameAs)).Select(index => index with { Id = 0 }),
            ],
        };

        // Rows keep the values of dropped attributes, which the table must know if such an attribute returns.
        var dropped = own.DroppedAttributes.UnionBy(table.Stored.DroppedAttributes, each => each.Name)
            .Where(each => !attributes.Exists(attribute => attribute.Name == each.Name));

        // Revise builds the indexes above the last ID. It would read the whole table even for attributes that no row has.
        var needsBuild = table.Renaming is not null || IndexBuilding.HasLeftovers(group.State.Store, table)
            || attributes.Exists(attribute => attribute.Id > formerLast && table.StoredShapes.MayName(attribute.Name));
        var stored = table.Stored with { Declared = own.Declared, DroppedAttributes = [.. dropped], LastAttributeId = needsBuild ? formerLast : last };
        TableChanges.Become(group, table, stored);
        AttributeRenames.Revise(group, table, after, last);

        AttributeDefinition Numbered(AttributeDefinition wanted) =>
            wanted with { Id = before.Find(wanted.Name) is { } present && (present.Indexed || !wanted.Indexed) ? present.Id : ++last };
    }

    private static SnapshotException Conflict(TableDefinition own) => new($"this node defines the table '{own.Name}' differently");
}
