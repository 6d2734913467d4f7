using System.Text;
using Harper.Core.Configuration;

namespace Harper.Host.Configuration;

/// <summary>
/// Some documents print the section <c>replication</c> without its indentation. If a file makes no sense as it stands, this class indents the lines after a
/// bare <c>replication:</c> again: the section's keys belong to it, and <c>- hostname:</c> or <c>- host:</c> starts a route whose keys follow. A file that
/// makes sense means what YAML says.
/// </summary>
internal static class FlatReplicationSection
{
    public static readonly string[] RouteKeys =
        ["hostname", "host", "port", "url", "startTime", "start_time", "revokedCertificates", "revoked_certificates", "replicates", "sendsTo",
            "receivesFrom", "subscriptions", "shard", "routes", "paused", "rateLimit", "rate_limit", "compression"];

    private static readonly string[] DirectionKeys = ["sends", "receives", "sendsTo", "receivesFrom"];

    /// <param name="first">The first line that was moved.</param>
    /// <returns>The text with its indentation; null if this is no such file.</returns>
    public static string? Indent(string text, out int first)
    {
        first = 0;
        var lines = text.Replace("\r\n", "\n").Split('\n');
        var start = Array.FindIndex(lines, line => line.TrimEnd() == "replication:");
        if (start < 0) return null;
        var next = Array.FindIndex(lines, start + 1, line => line.Trim().Length > 0 && line.TrimStart()[0] != '#');
        if (next < 0 || lines[next][0] == ' ' || !IsItsOwn(lines, next)) return null;
        first = next + 1;
        var result = new StringBuilder();
        for (var i = 0; i <= start; i++) result.Append(lines[i]).Append('\n');
        var place = new Place();
        var open = true;
        for (var i = start + 1; i < lines.Length; i++)
        {
            open = open && !Ends(lines, i);
            result.Append(open ? place.Of(lines[i]) : "").Append(open ? lines[i].TrimStart() : lines[i]).Append('\n');
        }
        return result.ToString();
    }

    /// <summary>Whether the section ends here: at a top-level key that is not part of it.</summary>
    private static bool Ends(string[] lines, int at)
    {
        if (lines[at].Length == 0 || lines[at][0] is ' ' or '#' or '-') return false;
        var key = KeyOf(lines[at]);
        return !IsItsOwn(lines, at) && !(RouteKeys.Contains(key) && !ConfigCatalogue.IsSection([key])) && !DirectionKeys.Contains(key);
    }

    /// <summary>
    /// Whether the line's key can only belong to the section. <c>databases</c> exists at the top level too, where it holds the folders of databases; in the
    /// section it holds a list.
    /// </summary>
    private static bool IsItsOwn(string[] lines, int at)
    {
        var key = KeyOf(lines[at]);
        if (ConfigCatalogue.Match(["replication", key]) is null) return false;
        if (!ConfigCatalogue.IsSection([key])) return true;
        var value = lines[at][(lines[at].IndexOf(':', StringComparison.Ordinal) + 1)..].Trim();
        if (value.Length > 0 && value[0] != '#') return value[0] != '{' && key == "databases";
        return lines.Skip(at + 1).FirstOrDefault(line => line.Trim().Length > 0 && line.TrimStart()[0] != '#')?.TrimStart().StartsWith('-') is true;
    }

    private static string KeyOf(string line)
    {
        var text = line.Trim().TrimStart('-').Trim();
        var colon = text.IndexOf(':');
        return colon < 0 ? "" : text[..colon];
    }

    /// <summary>Remembers what the previous lines belong to, and gives the indentation of the next one.</summary>
    private sealed class Place
    {
        private enum Within { Section, List, Routes, Route, RouteList, Directions }

        private Within _within = Within.Section;

        public string Of(string line)
        {
            var text = line.Trim();
            if (text.Length == 0 || text[0] == '#') return "";
            var key = KeyOf(line);
            if (text[0] == '-') return Item(key);
            if (_within is Within.Directions && DirectionKeys.Contains(key)) return "        ";
            if (_within is Within.Route or Within.RouteList or Within.Directions && RouteKeys.Contains(key) && key != "routes") return RouteKey(key, text);
            _within = text.EndsWith(':') ? key == "routes" ? Within.Routes : Within.List : Within.Section;
            return "  ";
        }

        private string Item(string key)
        {
            if (key is "hostname" or "host" or "url" && _within is not (Within.Section or Within.List))
            {
                _within = Within.Route;
                return "    ";
            }
            if (_within is Within.RouteList or Within.Directions) return "        ";
            return "    ";
        }

        private string RouteKey(string key, string text)
        {
            _within = key == "replicates" ? Within.Directions : text.EndsWith(':') ? Within.RouteList : Within.Route;
            return "      ";
        }
    }
}
