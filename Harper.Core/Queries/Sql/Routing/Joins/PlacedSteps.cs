using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>The words by which EXPLAIN says what runs on the replicas of a routed table, and what on this node.</summary>
internal static class PlacedSteps
{
    private const string FilteredHere = ", sent by the replicas and filtered here";

    /// <summary>Empty: the table is not routed.</summary>
    /// <param name="note">Null: the statement has not run.</param>
    public static string OfReading(SelectPlan plan, TablePlan table, StepNote? note)
    {
        if (RuleStaysHere(table)) return FilteredHere;
        if (!table.Table.Definition.IsRouted) return "";
        var groups = table.OnHolders is { } work ? StatementPart.OfWork(table, work) : StatementPart.OfGroups(plan);
        var inBlocks = note?.IsInBlocks ?? ShareChoice.IsExpected(table, inOrder: groups is null);
        var done = table.IsCounted || (note?.IsOfHolders ?? Travels(groups)) ? "grouped" : Travels(StatementPart.OfPage(plan)) ? "cut to the first rows" : null;
        if (done is not null) return $", {(table.Filter is null ? "" : "filtered and ")}{done} on the replicas";
        return table.Filter is null ? ", sent by the replicas" : OfFilter(table, inBlocks);

        bool Travels(StatementPart? part) => (inBlocks ? part : part?.ForRecords) is not null;
    }

    /// <summary>What becomes of the keys of the left rows.</summary>
    public static string OfKeys(TablePlan table) =>
        !table.Table.Definition.IsRouted ? "" : table.SeeksKeys ? ", which the replicas seek in batches" : ", which go to the replicas";

    /// <summary>Each replica plans such a join by itself.</summary>
    public static string OfJoined(ReplicaJoin join, TablePlan table) => !table.Table.Definition.IsRouted ? "on the replicas, each with its own copy"
        : table.Number == join.Part.Leader ? "on the replicas, each with its share" : "on the replicas, placed alike";

    private static string OfFilter(TablePlan table, bool inBlocks)
    {
        // What must equal the outer row goes to the replicas as keys.
        var all = Conditions.Split(table.Filter!.Source).ToList();
        var left = all.FindAll(
            condition => condition is not Call { Name: "=", Arguments: [Field, Call { Detail: OuterValue }] or [Call { Detail: OuterValue }, Field] });
        var (rest, isNarrowed) = (table with { Filter = RowFormula.All(left, new Formulas(table.Run)) }, false);
        if (inBlocks && StatementPart.OfScan(rest, out var untested) is not null) left = untested;
        else if (StatementPart.OfFilter(rest) is not null) left = [];
        else isNarrowed = table.Query.Condition is not null;
        return left.Count == 0 || TableReads.IsExact(table) ? ", filtered on the replicas"
            : left.Count < all.Count || isNarrowed ? ", filtered on the replicas and here" : FilteredHere;
    }

    /// <summary>Replicas that cannot test the caller's rule by row do nothing else for the statement either.</summary>
    private static bool RuleStaysHere(TablePlan table) => table.Table is { Definition: { IsRouted: true } definition, Source.Database: var database }
        && RuledView.Within(table.Run.Host.Scope.View(database), definition, table.Query) is { } ruled && !RuledSearch.Travels(ruled.Condition!);
}
