using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>The agreed tables that a database has for what SQL declares (ADR 35). No client can name one, because its name has a slash.</summary>
internal static class HiddenTables
{
    private const string StagePrefix = "/stage/";
    private const char IntentMark = 'i', FenceMark = 'w';
    private const int IdLength = 32;

    /// <summary>The key of <see cref="Schema"/> and of <see cref="Sequences"/>.</summary>
    public const string Key = "id";

    /// <summary>Has a row for each declaration.</summary>
    public static readonly TableName Schema = new("/schema");

    /// <summary>Has a row for the counter of each sequence, and its messages carry NOTIFY (ADR 56). It comes with <see cref="Schema"/>.</summary>
    public static readonly TableName Sequences = new("/sequences");

    /// <summary>Takes a stage for the table whose rows it gathers.</summary>
    public static readonly EqualityComparer<TableName> ByTarget =
        EqualityComparer<TableName>.Create((one, other) => TargetOf(one) == TargetOf(other), table => TargetOf(table).GetHashCode());

    public static bool Has(TableName table) => table.Value is ['/', ..] && (table == Schema || table == Sequences || IsStage(table.Value));

    public static bool IsStage(string table) => table.Length > StagePrefix.Length + IdLength + 1 && table.StartsWith(StagePrefix, StringComparison.Ordinal);

    /// <summary>The name of a table that gathers the rows of another one's next life.</summary>
    public static TableName StageOf(string table, Guid chance) => new($"{StagePrefix}{chance:N}/{table}");

    /// <summary>The name of a stage that holds write intents (ADR 46). Its id begins with a letter that no other has.</summary>
    public static TableName IntentsOf(string table, Guid chance) => new($"{StagePrefix}{IntentMark}{chance.ToString("N")[1..]}/{table}");

    public static bool HoldsIntents(TableName table) => table.Value is ['/', ..] name && IsStage(name) && name[StagePrefix.Length] == IntentMark;

    /// <summary>The name of an empty stage that stops the writers of its table (ADR 68).</summary>
    public static TableName FenceOf(string table, Guid chance) => new($"{StagePrefix}{FenceMark}{chance.ToString("N")[1..]}/{table}");

    public static bool IsFence(string table) => IsStage(table) && table[StagePrefix.Length] == FenceMark;

    /// <summary>The table whose directions and filters hold for this one: itself, unless it is a stage.</summary>
    public static TableName TargetOf(TableName table) =>
        table.Value is ['/', ..] name && IsStage(name) ? new(name[(StagePrefix.Length + IdLength + 1)..]) : table;
}
