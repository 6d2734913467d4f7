namespace Harper.Core.Sql.Postgres;

/// <summary>The names that a function, block or loop declares.</summary>
internal sealed class PlScope(PlScope? outer, string? label, bool isLoop = false)
{
    public PlScope? Outer => outer;

    public string? Label => label;

    public bool IsLoop => isLoop;

    public Dictionary<string, PlVariable> Names { get; } = [];

    /// <summary>The variable that a dotted name begins with, and how many parts name it. Only a row can be followed by more parts.</summary>
    public (PlVariable Variable, int Length)? Find(params PgName[] path)
    {
        if (Names.TryGetValue(path[0].Value, out var variable) && (path.Length == 1 || variable.Type.IsRow != false)) return (variable, 1);
        var isQualified = path.Length > 1 && label == path[0].Value;
        if (isQualified && Names.TryGetValue(path[1].Value, out variable) && (path.Length == 2 || variable.Type.IsRow != false))
            return (variable, 2);
        return outer?.Find(path);
    }
}
