using System.Globalization;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Validates the values of settings that take keywords, and returns them as SHOW prints them.</summary>
internal static class SettingValues
{
    private static readonly string[] MessageLevels =
        ["debug", "debug1", "debug2", "debug3", "debug4", "debug5", "log", "info", "notice", "warning", "error"];

    public static string Validated(string name, string value, PgSettings current) => name.ToLowerInvariant() switch
    {
        "datestyle" => DateStyle(value, current[name]),
        "application_name" => string.Concat(value.Select(letter => char.IsControl(letter) ? '?' : letter)),
        "client_min_messages" => MessageLevel(value),
        TextSearch.SearchConfiguration.Setting => $"{PgCatalog.Own}.{TextSearch.SearchConfiguration.Named(value, "22023").Name}",
        "timezone" when double.TryParse(value, CultureInfo.InvariantCulture, out var hours) && Math.Abs(hours) < 16 =>
            PgZone.NameOf(new PgInterval(0, 0, (long)(hours * 3600) * TimeUnits.Second)),
        "harper.read" => ReadMode(value.ToLowerInvariant()),
        "harper.consistency" or "harper.residency" or "harper.read_leases" when value is not "" =>
            throw PgError.NotServed($"SET {name}", "use ALTER DATABASE SET, or CREATE TABLE WITH"),
        _ => value,
    };

    private static string DateStyle(string value, string current)
    {
        foreach (var word in value.ToUpperInvariant().Split(',', StringSplitOptions.TrimEntries))
        {
            if (word is "MDY" or "DMY" or "YMD") current = $"ISO, {word}";
            else if (word != "ISO") throw PgError.NotServed($"DateStyle = {SqlText.Short(value)}", "dates are always printed as ISO");
        }

        return current;
    }

    private static string ReadMode(string value) => value is "local" or "current" or "cluster" or "default" or "" ? value
        : throw PgError.BadArgument($"invalid value for parameter \"harper.read\": \"{SqlText.Short(value)}\": use local or DEFAULT");

    private static string MessageLevel(string value) => value.ToLowerInvariant() switch
    {
        // PostgreSQL accepted these until version 12, and older drivers still send them.
        "fatal" or "panic" => "error",
        var level when MessageLevels.Contains(level) => level,
        _ => throw PgError.BadArgument($"invalid value for parameter \"client_min_messages\": \"{SqlText.Short(value)}\""),
    };
}
