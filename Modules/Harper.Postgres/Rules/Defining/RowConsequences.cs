using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Sql.Postgres;

/// <summary>A table before and after a statement.</summary>
/// <param name="Before">Null: the statement makes it.</param>
internal sealed record TableChange(TableDeclaration? Before, TableDeclaration After);

/// <summary>
/// Says what a draft means for rows. The leader judges all writes of a transaction by the schema at its end, so writes that were made under other rules must
/// not reach it as writes. Their table is rewritten with them instead.
/// </summary>
internal sealed class RowConsequences
{
    private readonly SchemaDraft _draft;

    public RowConsequences(SchemaDraft draft, PendingRows pending)
    {
        _draft = draft;
        var all = draft.Schema.Tables
            .Select(table => new TableChange(draft.Before.Table(draft.OldNames.GetValueOrDefault(table.Name, table.Name)), table)).ToList();
        Changed = all.FindAll(change => change.Before != change.After);
        var written = pending.First?.Database.Value == draft.Database ? pending.Tables.Keys.Select(table => table.Value).ToHashSet() : [];
        var affected = draft.Before.Tables.Select(table => table.Name).Except(all.Select(change => change.Before?.Name).OfType<string>())
            .Concat(Changed.Where(change => change.Before is not null && !JudgesAlike(change)).Select(change => change.Before!.Name)).ToList();

        // The leader repeats the actions of foreign keys, so a write that it does not get takes with it what it has done to other tables.
        if (written.Count > 0 && pending.Writes.Any(one => one.Write.Mode != WriteMode.Insert))
        {
            for (var place = 0; place < affected.Count; place++)
                affected.AddRange([.. NeighboursOf(affected[place]).Where(written.Contains).Except(affected)]);
        }

        Folded = [.. affected.Where(written.Contains).Select(name => new TableName(name))];
        Rewritten = all.FindAll(change => change.Before is { } before && !draft.Emptied.Contains(before.Name)
            && (change.After.NeedsRewrite || IsFilled(change.After) || Folded.Contains(new TableName(before.Name))));
        foreach (var change in Changed) TableOptions.RefuseWhatCannotHold(draft.Schema, change.Before, change.After, Rewritten.Contains(change));
    }

    public List<TableChange> Changed { get; }

    /// <summary>The tables whose rows begin a new life.</summary>
    public List<TableChange> Rewritten { get; }

    /// <summary>The tables whose pending writes end here, by their names before the statement.</summary>
    public HashSet<TableName> Folded { get; }

    /// <summary>What the statement changes or rewrites. Any other transaction must keep away from these names until this one has ended.</summary>
    public IEnumerable<string> Names =>
        _draft.Before.Declared.Keys.Union(_draft.Schema.Declared.Keys)
            .Select(key => (Before: _draft.Before.Declared.GetValueOrDefault(key), After: _draft.Schema.Declared.GetValueOrDefault(key)))
            .Where(pair => pair.Before != pair.After).Select(pair => (pair.After ?? pair.Before)!.Name)
            .Concat(Rewritten.Select(change => change.After.Name))
            .Concat(Changed.SelectMany(change => NamesOfIndexes(change.After).Except(NamesOfIndexes(change.Before))))
            .Distinct();

    /// <summary>The tables whose rows must stay while new foreign keys rely on them.</summary>
    public IEnumerable<string> Parents =>
        Changed.SelectMany(change => change.After.ForeignKeys.Except(change.Before?.ForeignKeys ?? [])).Select(key => key.Table).Distinct();

    private static IEnumerable<string> NamesOfIndexes(TableDeclaration? table) => table?.Indexes.Select(index => index.Name) ?? [];

    private static bool JudgesAlike(TableChange change) => RulesOf(change.Before!) == RulesOf(change.After);

    private static string RulesOf(TableDeclaration table) => (table with
    {
        Comment = null,
        IsExported = false,
        Columns = [.. table.Columns.Select(column => column with { Comment = null })],
        Indexes = table.Indexes.RemoveAll(index => !index.IsUnique),
    }).ToText();

    private bool IsFilled(TableDeclaration table) => _draft.Fills.Keys.Any(fill => fill.Table == table.Name);

    private IEnumerable<string> NeighboursOf(string name) =>
        from schema in (DatabaseSchema[])[_draft.Before, _draft.Schema]
        from table in schema.Tables
        from key in table.ForeignKeys
        where table.Name == name || key.Table == name
        select table.Name == name ? key.Table : table.Name;
}
