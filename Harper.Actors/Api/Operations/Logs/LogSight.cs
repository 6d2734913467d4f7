using Harper.Actors.Databases;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations.Logs;

/// <summary>Withholds the text of those lines of the node's log that may quote records which a role may not read.</summary>
internal static class LogSight
{
    private const string Withheld = "(withheld: this line may quote records that the role may not read)";

    public static IEnumerable<LogLine> Of(Caller caller, IDatabaseDirectory? databases, IEnumerable<LogLine> log)
    {
        if (caller.SuperUser) return log;
        List<string> hidden =
        [
            .. from database in databases?.All ?? []
               where !database.Name.IsSystem
               from table in database.Engine.Catalog.Tables.Values
               where !caller.On(database.Name, table.Name).HasWhole(Grants.Read)
               select table.Name.Value,
        ];
        if (databases is not null && hidden.Count == 0) return log;
        // Below the level of warnings the log quotes requests.
        return log.Select(line =>
            line.Level is "info" or "debug" or "trace" || hidden.Exists(table => Names(line.Message, table)) ? line with { Message = Withheld } : line);
    }

    private static bool Names(string text, string word)
    {
        bool IsLetterAt(int place) => place >= 0 && place < text.Length && char.IsLetterOrDigit(text[place]);

        for (var at = text.IndexOf(word, StringComparison.Ordinal); at >= 0; at = text.IndexOf(word, at + 1, StringComparison.Ordinal))
            if (!IsLetterAt(at - 1) && !IsLetterAt(at + word.Length)) return true;
        return false;
    }
}
