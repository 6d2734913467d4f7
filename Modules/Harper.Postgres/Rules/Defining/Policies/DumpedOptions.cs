using Harper.Core.Agreement;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>PostgreSQL would refuse the options of a table, so a dump carries them as the last line of its comment.</summary>
internal static class DumpedOptions
{
    private const string Mark = "harper: WITH (";

    public static bool AreIn(string? comment) => StartIn(comment) >= 0;

    /// <summary>The comment of a table as a dump has it.</summary>
    public static string? Comment(TableDefinition table)
    {
        var (own, options) = (table.Declaration?.Comment, string.Join(", ", OptionsOf(table)));
        return options is "" ? own : $"{(own is null ? "" : own + "\n")}{Mark}{options})";
    }

    /// <summary>
    /// Takes a comment. A dump adds the primary key after the rows, which only an agreed table can follow, so another placement cannot be taken from here.
    /// </summary>
    public static TableDeclaration Applied(SchemaDraft draft, TableDeclaration table, string? comment)
    {
        if (StartIn(comment) is not (>= 0 and var start)) return table with { Comment = comment };
        var written = comment![(start + "harper: ".Length)..];
        var tokens = new PgTokens(written);
        var dumped = TableOptions.Applied(table, new PgTableParser(tokens, new PgQueryParser(tokens).Terms).Storage(), isNew: true);
        var remedy = $"make it {written} before the load, and load with --data-only";
        if (dumped.Placement.Residency != table.Placement.Residency)
            throw PgError.NotServed($"taking the residency of \"{table.Name}\" from a dump", $"{remedy}; or have it on all nodes, with --no-comments");
        if (dumped.Placement != table.Placement)
            draft.Notices.Add(("01000", $"\"{table.Name}\" had another consistency when it was dumped: to keep that, {remedy}"));
        if (dumped.IsExported && !table.IsExported && ExportConflicts.IsTaken(draft, table.Name))
        {
            // A restored copy must not receive the requests that are meant for the original.
            draft.Notices.Add(("01000", $"\"{table.Name}\" is not exported, because another database serves its path: "
                + "once that has ended, run ALTER TABLE with SET (export = true)"));
            dumped = dumped with { IsExported = false };
        }

        if (!table.Placement.IsByCluster) table = table with { Columns = dumped.Columns };
        return table with { IsExported = dumped.IsExported, ReadLeases = dumped.ReadLeases, Comment = start == 0 ? null : comment[..(start - 1)] };
    }

    /// <summary>A dump says nothing of an agreed table, so that it stays equal to PostgreSQL's. Its load cannot tell which tables were agreed.</summary>
    public static void WarnOfDefault(SchemaDraft draft, TableDeclaration table)
    {
        if (table.Placement.HasConstraints || draft.Schema.Database.Placement.IsByCluster) return;
        draft.Notices.Add(("01000", $"\"{table.Name}\" gets the eventual consistency of this database: if it was strongly consistent, "
            + $"make it WITH ({Consistency.Field} = {Consistency.Cluster}) before the load, and load with --data-only"));
    }

    private static int StartIn(string? comment) =>
        comment is not null && comment.LastIndexOf('\n') + 1 is var start && comment.AsSpan(start).StartsWith(Mark, StringComparison.Ordinal) ? start : -1;

    private static IEnumerable<string> OptionsOf(TableDefinition table)
    {
        if (!table.IsAgreed) yield return $"{Consistency.Field} = eventual";
        if (table.HasLocalConstraints) yield return TableOptions.LocalConstraints;
        if (table.Residency is { Rule: var rule } && rule.Json != Residency.ResidencyRule.Unset.Json)
            yield return $"residency = {StoredText.Literal(rule.Json)}";
        if (table.Declaration is { } declared && CounterOption.Written(declared) is { } counters) yield return counters;
        if (table.Declaration is { IsExported: true }) yield return "export = true";
        if (ReadLeaseOption.Of(table) is { } leases) yield return $"{ReadLeaseOption.Field} = {(leases ? "true" : "false")}";
    }
}
