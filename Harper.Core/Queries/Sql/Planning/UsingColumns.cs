using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>The columns that USING joins by. Each stands once for those of its name in several tables.</summary>
internal sealed class UsingColumns
{
    private readonly List<(SelectItem Item, int[] Tables)> _shared = [];

    /// <summary>As the asterisk gives them: those of the last join first.</summary>
    public IEnumerable<SelectItem> Items => _shared
        .Where(shared => !_shared.Exists(later => later.Item.Name == shared.Item.Name && later.Tables[^1] > shared.Tables[^1]))
        .OrderByDescending(shared => shared.Tables[^1]).Select(shared => shared.Item);

    /// <param name="tables">Those that have the name, up to the one that is joined.</param>
    public void Add(string name, List<int> tables, JoinKind kind, Expression left, Expression right, SqlRun run)
    {
        var value = kind switch { JoinKind.Full => CallKinds.Settled(new Call(left.At, "COALESCE", [left, right]), run), JoinKind.Right => right, _ => left };
        _shared.Add((new SelectItem(value, name), [.. tables]));
    }

    public bool Covers(int table, string name) => _shared.Exists(shared => shared.Item.Name == name && shared.Tables.Contains(table));

    /// <summary>The one column that stands for a name in all these tables; null: there is none.</summary>
    public Expression? Find(string name, List<int> tables) =>
        _shared.Find(shared => shared.Item.Name == name && shared.Tables.SequenceEqual(tables)).Item?.Value;
}
