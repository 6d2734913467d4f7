using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>Tells whether this node may read a leased table without asking the leader (ADR 50). Any thread may use it.</summary>
internal sealed class ReadLeases(AgreedDatabases all, AgreedTables tables)
{
    private readonly ConcurrentDictionary<DatabaseName, ReadLeaseHolder> _holders = new();

    /// <summary>False until this node has seen a table that opts in.</summary>
    public bool AreInUse { get; private set; }

    public ReadLeaseHolder? Find(DatabaseName database) => _holders.GetValueOrDefault(database);

    public void OnSchemaChanged(IDatabaseHandle database)
    {
        if (ReadLeaseOption.TablesOf(database.Engine.Catalog).IsEmpty) return;
        _holders.GetOrAdd(database.Name, name => new ReadLeaseHolder(name, all, tables.CatchUpAsync));
        AreInUse = true;
    }

    public bool IsLeased(DatabaseName name, TableName table) =>
        AreInUse && all.Databases.Find(name) is { } database && ReadLeaseOption.TablesOf(database.Engine.Catalog).Contains(table);

    /// <summary>Whether all these tables are leased, and a read of them that begins now is linearizable.</summary>
    public bool Cover(DatabaseName name, IReadOnlyCollection<TableName> read)
    {
        if (Find(name) is not { } holder || all.Databases.Find(name) is not { } database) return false;
        var catalog = database.Engine.Catalog;
        var leased = ReadLeaseOption.TablesOf(catalog);
        if (read.Count == 0 || catalog.DroppedAlone is not []) return false;
        if (!read.All(leased.Contains)) return false;
        holder.NoteRead();
        return tables.Locks.IsCurrentHere(name) || read.All(table => holder.Covers(database, table));
    }

    /// <summary>The same for all strongly consistent tables of a database.</summary>
    public bool CoverAll(DatabaseName name) => AreInUse && all.Databases.Find(name) is { } database
        && Cover(name, [.. database.Engine.Catalog.Tables.Values.Where(table => table.IsAgreed).Select(table => table.Name)]);

    /// <summary>Whether a request may skip the usual preparation of a read.</summary>
    public bool AllowFastPath(DatabaseName name, TableName table) => !IsLeased(name, table) || Cover(name, [table]);

    /// <summary>The same for a request that may read any table.</summary>
    public bool AllowFastPath() => !AreInUse || all.Databases.All.All(IsCovered);

    public Task StopAsync() => Task.WhenAll(_holders.Values.Select(holder => holder.StopAsync()));

    public void WriteStatus(Utf8JsonWriter json)
    {
        if (!AreInUse) return;
        json.WriteStartArray(ReadLeaseOption.Field);
        foreach (var database in all.Databases.All)
        {
            var leased = ReadLeaseOption.TablesOf(database.Engine.Catalog);
            if (leased.IsEmpty || Find(database.Name) is not { } holder) continue;
            var leads = tables.Locks.IsCurrentHere(database.Name);
            json.WriteStartObject();
            json.WriteString("database", database.Name.Value);
            json.WriteNumber("tables", leased.Count);
            json.WriteNumber("read_locally", leased.Count(table => leads || holder.Covers(database, table)));
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private bool IsCovered(IDatabaseHandle database)
    {
        var leased = ReadLeaseOption.TablesOf(database.Engine.Catalog);
        return leased.IsEmpty || Cover(database.Name, leased);
    }
}
