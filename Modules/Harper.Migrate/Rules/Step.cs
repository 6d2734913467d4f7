namespace Harper.Migrate;

internal enum StepKind
{
    Copy,
    Ddl,

    /// <summary>Applies changes until all tables are past their snapshots, and so consistent with each other.</summary>
    CatchUp,

    /// <summary>Refreshes a materialized view, at the cutover.</summary>
    Refresh,
}

/// <summary>A part of the initial load, which commits together with the record that it is done.</summary>
internal sealed record Step(StepKind Kind, string Name, string Sql = "")
{
    public int Id { get; init; }

    public bool IsDone { get; init; }

    /// <summary>A copied table already has the transactions that committed before this LSN.</summary>
    public ulong Snapshot { get; init; }

    public static List<Step> Plan(IEnumerable<Table> tables, IReadOnlyList<DumpEntry> entries)
    {
        var later = entries.Where(entry => !entry.PrecedesRows).ToList();
        var beforeForeignKeys = later.TakeWhile(entry => entry.Type != "FK CONSTRAINT").Count();
        var ddl = later.ConvertAll(entry => new Step(StepKind.Ddl, entry.Title, entry.Sql));
        ddl.Insert(beforeForeignKeys, new Step(StepKind.CatchUp, ""));
        var copies = tables.Select(table => new Step(StepKind.Copy, table.Name));
        var views = entries.Where(entry => entry.Type == "MATERIALIZED VIEW")
            .Select(entry => new Step(StepKind.Refresh, $"{SqlText.Identifier(entry.Schema)}.{SqlText.Identifier(entry.Tag)}"));
        return [.. copies.Concat(ddl).Concat(views).Select((step, index) => step with { Id = index })];
    }
}
