using Harper.Core.Search;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>The words by which EXPLAIN says what runs on the replicas of a routed table, and what on this node.</summary>
internal static class PlacedSteps
{
    private const string FilteredHere = ", sent by the replicas and filtered here";

    /// <summary>Empty: the table is not routed.</summary>
    /// <param name="wasInBlocks">Null: the statement has not run.</param>
    public static string OfReading(SelectPlan plan, TablePlan table, bool? wasInBlocks)
    {
        if (RuleStaysHere(table)) return FilteredHere;
        if (!table.Table.Definition.IsRouted) return "";
        var groups = table.OnHolders is { } work ? StatementPart.OfWork(table, work) : StatementPart.OfGroups(plan);
        var inBlocks = wasInBlocks ?? ShareChoice.IsExpected(table, inOrder: groups is null);
        var done = table.IsCounted || Travels(groups) ? "grouped" : Travels(StatementPart.OfPage(plan)) ? "cut to the first rows" : null;
        if (done is not null) return $", {(table.Filter is null ? "" : "filtered and ")}{done} on the replicas";
        if (table.Filter is null) return ", sent by the replicas";
        List<Expression> left = [];
        var isSearched = !inBlocks || StatementPart.OfScan(table, out left) is null;
        if (isSearched) left = StatementPart.OfFilter(table) is null ? [.. Conditions.Split(table.Filter.Source)] : [];

        // What must equal the outer row goes to the replicas as keys.
        left.RemoveAll(condition => condition is Call { Name: "=", Arguments: [Field, Call { Detail: OuterValue }] or [Call { Detail: OuterValue }, Field] });
        return left.Count == 0 || TableReads.IsExact(table) ? ", filtered on the replicas"
            : left.Count < Conditions.Split(table.Filter.Source).Count() || (isSearched && table.Query.Condition is not null)
                ? ", filtered on the replicas and here" : FilteredHere;

        bool Travels(StatementPart? part) => (inBlocks ? part : part?.ForRecords) is not null;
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
