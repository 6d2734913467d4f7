using System.Text.RegularExpressions;
using Harper.Tests.Support;

namespace Harper.Tests.Postgres;

/// <summary>The scripts in this folder.</summary>
internal static partial class PlScripts
{
    private static readonly string Folder = Path.Combine(Repository.Root, "Modules", "Harper.Postgres.Tests", "PlPgSql");

    public static IEnumerable<string> Names => Directory.GetFiles(Folder, "*.sql").Select(path => Path.GetFileNameWithoutExtension(path)).Order();

    public static IEnumerable<string> StatementsOf(string script) => StatementEnd().Split(File.ReadAllText(Path.Combine(Folder, script + ".sql")))
        .Where(sql => sql is not ("" or ['-', '-', ..]));

    [GeneratedRegex(@"\n(?! )")]
    private static partial Regex StatementEnd();
}
