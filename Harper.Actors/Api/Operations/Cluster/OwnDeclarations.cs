using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;

namespace Harper.Actors.Cluster;

/// <summary>Tells whether SQL has declared one name both in the cluster of a joining node and in this one (rule 54).</summary>
/// <param name="replicates">Whether this node exchanges a database with others.</param>
internal sealed class OwnDeclarations(IDatabaseDirectory databases, Func<DatabaseName, bool> replicates)
{
    /// <summary>The field of <c>add_node_back</c> that holds <see cref="Lines"/>.</summary>
    public const string Field = "declared";

    /// <summary>Keeps the request small. The writers refuse what it leaves out.</summary>
    private const int MostRows = 2000;

    /// <summary>The line of each declaration, by its database and its key, as in <c>data/table/pet</c>.</summary>
    public Dictionary<string, double> Lines() => All().Take(MostRows).ToDictionary(row => $"{row.Database}/{row.Key}", row => row.Line);

    /// <param name="request">Has what <see cref="Lines"/> has given at the other node.</param>
    /// <returns>Null: no name has two lines.</returns>
    public string? Refusal(JsonElement request)
    {
        if (!request.TryGetProperty(Field, out var lines) || lines.ValueKind != JsonValueKind.Object) return null;
        var all = All().ToList();
        var known = all.Select(own => $"{own.Database}/{own.Key}").ToHashSet();
        return all.Where(Clashes).Select(own => SchemaRow.DeclaredTwice(own.Database, own.Key)).FirstOrDefault();

        // Within one cluster, whoever has the later of a table and a view of one name has the row of the earlier too.
        bool Clashes((DatabaseName Database, string Key, double Line) own) => lines.TryGetProperty($"{own.Database}/{own.Key}", out var line)
            ? line.ValueKind == JsonValueKind.Number && line.GetDouble() != own.Line
            : SchemaRow.Namesakes(own.Key).Select(key => $"{own.Database}/{key}").Any(key => !known.Contains(key) && lines.TryGetProperty(key, out _));
    }

    private IEnumerable<(DatabaseName Database, string Key, double Line)> All()
    {
        foreach (var database in databases.All.Where(database => replicates(database.Name) && database.Engine.Catalog.Hidden.Count > 0))
        {
            using var view = database.OpenView();
            if (view.Catalog.FindStored(HiddenTables.Schema) is not { } table) continue;
            using var rows = view.Scan(table, default(RecordKey?));
            while (rows.MoveNext()) yield return (database.Name, SchemaRow.KeyOf(rows.Current.Key), SchemaRow.LineOf(rows.Current.Record));
        }
    }
}
