namespace Harper.Core.BulkLoad;

/// <summary>
/// Keeps a spreadsheet from running a text of a CSV file as a formula, by an apostrophe before it. A text that looks guarded gets one more apostrophe, so
/// that removing the guard gives every text back.
/// </summary>
internal static class FormulaGuard
{
    public const char Mark = '\'';

    /// <summary>Some spreadsheets pass over spaces, tabs and line ends, or take the full-width signs for the usual ones.</summary>
    public static bool IsNeeded(ReadOnlySpan<char> text) =>
        text.TrimStart(Mark).TrimStart(' ') is ['=' or '+' or '-' or '@' or '\t' or '\r' or '\n' or '\uFF1D' or '\uFF0B' or '\uFF0D' or '\uFF20', ..];

    public static bool IsOn(string cell) => cell.StartsWith(Mark) && IsNeeded(cell);

    public static string Remove(string cell) => IsOn(cell) ? cell[1..] : cell;
}
