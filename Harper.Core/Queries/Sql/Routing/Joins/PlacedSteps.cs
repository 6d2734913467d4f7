using Harper.Core.Search;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>The words by which EXPLAIN says what runs on the replicas of a routed table, and what on this node.</summary>
internal static class PlacedSteps
{
    /// <summary>Empty: the table is not routed.</summary>
    public static string OfReading(SelectPlan plan, TablePlan table)
    {
        if (RuleStaysHere(table)) return ", sent by the replicas and filtered here";
        if (!table.Table.Definition.IsRouted) return "";
        var done = table.OnHolders is not null || table.IsCounted || StatementPart.OfGroups(plan) is not null ? "grouped"
            : StatementPart.OfPage(plan) is not null ? "cut to the first rows" : null;
        if (done is not null) return $", {(table.Filter is null ? "" : "filtered and ")}{done} on the replicas";
        if (table.Filter is null) return ", sent by the replicas";
        StatementPart.OfScan(table, out var left);

        // What must equal the outer row goes to the replicas as keys.
        left.RemoveAll(condition => condition is Call { Name: "=", Arguments: [Field, Call { Detail: OuterValue }] or [Call { Detail: OuterValue }, Field] });
        return left.Count == 0 || TableReads.IsExact(table) ? ", filtered on the replicas"
            : left.Count < Conditions.Split(table.Filter.Source).Count() ? ", filtered on the replicas and here" : ", sent by the replicas and filtered here";
    }

    /// <summary>What becomes of the keys of the left rows.</summary>
    public static string OfKeys(TablePlan table) =>
        !table.Table.Definition.IsRouted ? "" : table.SeeksKeys ? ", which the replicas seek in batches" : ", which go to the replicas";

    /// <summary>Each replica plans such a join by itself.</summary>
    public static string OfJoined(ReplicaJoin join, TablePlan table) => !table.Table.Definition.IsRouted ? "on the replicas, each with its own copy"
        : table.Number == join.Part.Leader ? "on the replicas, each with its share" : "on the replicas, placed alike";

    /// <summary>Replicas that cannot test the caller's rule by row do nothing else for the statement either.</summary>
    private static bool RuleStaysHere(TablePlan table) => table.Table is { Definition: { IsRouted: true } definition, Source.Database: var database }
        && RuledView.Within(table.Run.Host.Scope.View(database), definition, table.Query) is { } ruled && !RuledSearch.Travels(ruled.Condition!);
}
