using System.Text;
using System.Text.RegularExpressions;

namespace Harper.Migrate;

/// <summary>The statements with which pg_dump creates one object.</summary>
/// <param name="Type">As pg_dump names it, such as <c>FK CONSTRAINT</c>.</param>
internal sealed partial record DumpEntry(string Type, string Schema, string Tag, string Sql, bool IsPostData)
{
    public string Name => Schema == "-" ? Tag : $"{Schema}.{Tag}";

    public string Title => $"{Type.ToLowerInvariant()} {Name}";

    /// <summary>Adding a primary key would rewrite a loaded table, so it comes before the rows.</summary>
    public bool PrecedesRows => !IsPostData || (Type == "CONSTRAINT" && Sql.Contains(" PRIMARY KEY (", StringComparison.Ordinal));

    /// <summary>Splits a plain-text dump at its headings. Quoted text is skipped, so that a function body or a comment cannot forge one.</summary>
    public static List<DumpEntry> Parse(string dump, bool isPostData)
    {
        // On Windows, pg_dump converts every line feed, also within quotes.
        if (dump.StartsWith("--\r\n", StringComparison.Ordinal)) dump = dump.Replace("\r\n", "\n");
        var entries = new List<(GroupCollection Heading, StringBuilder Sql)>();
        var (sql, end) = (new StringBuilder(), 0);
        foreach (Match token in Token().Matches(dump))
        {
            if (!token.Groups["omitted"].Success) continue;
            sql.Append(dump, end, token.Index - end);
            end = token.Index + token.Length;
            if (Heading().Match(token.Value) is not { Success: true } heading) continue;
            sql = new StringBuilder();
            entries.Add((heading.Groups, sql));
        }

        sql.Append(dump, end, dump.Length - end);
        return
        [
            .. from entry in entries
               let text = entry.Sql.ToString().Trim()
               where text.Length > 0
               select new DumpEntry(entry.Heading["type"].Value, entry.Heading["schema"].Value, entry.Heading["tag"].Value, text, isPostData),
        ];
    }

    [GeneratedRegex("""'[^']*'|"[^"]*"|(?<tag>\$([A-Za-z_]\w*)?\$)[\s\S]*?\k<tag>|^(?<omitted>(--|\\|SET default_).*)""", RegexOptions.Multiline)]
    private static partial Regex Token();

    [GeneratedRegex("^-- Name: (?<tag>.*); Type: (?<type>[A-Z ]+); Schema: (?<schema>.*); Owner: ")]
    private static partial Regex Heading();
}
