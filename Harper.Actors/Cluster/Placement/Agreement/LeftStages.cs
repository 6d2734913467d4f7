using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Agreement;

/// <summary>Finds the stages of one database that their transactions have left behind, as when their node was killed.</summary>
internal sealed class LeftStages
{
    /// <summary>A transaction that goes on after so long a pause fails at its commit.</summary>
    private const double IdleMs = 3_600_000;

    private Dictionary<TableName, (long ChangedIn, double At)> _seen = [];

    /// <summary>The proposal that ends them; null: there are none.</summary>
    public Proposal? Look(IDatabaseHandle database)
    {
        var catalog = database.Engine.Catalog;
        if (_seen.Count == 0 && !catalog.Hidden.Keys.Any(name => HiddenTables.IsStage(name.Value))) return null;
        var stages = catalog.Hidden.Values.Where(table => HiddenTables.IsStage(table.Name.Value) && !HiddenTables.HoldsIntents(table.Name)
            && !HiddenTables.IsFence(table.Name.Value));
        _seen = stages.ToDictionary(table => table.Name, table =>
            database.Engine.ChangedIn(table) is var commit && _seen.TryGetValue(table.Name, out var seen) && seen.ChangedIn == commit
                ? seen
                : (commit, database.Now));
        var left = _seen.Where(stage => database.Now - stage.Value.At > IdleMs).Select(stage => SchemaRow.EndOf(stage.Key.Value)).ToList();
        return left is [] ? null : Proposal.Of(catalog, new CommitRequest.Local([.. left], null));
    }
}
