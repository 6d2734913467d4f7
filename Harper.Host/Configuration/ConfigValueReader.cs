using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Harper.Core.Configuration;
using Harper.Core.Time;

namespace Harper.Host.Configuration;

/// <summary>
/// Converts a written value to the type of its key. File, environment and command line share the rules, so that <c>false</c> means false and <c>a, b</c> is a
/// list of two in each of them (R-CFG-52).
/// </summary>
internal sealed class ConfigValueReader(ConfigPaths paths)
{
    /// <summary>Reads the value; returns false if the key does not allow it. An explicit null gives null.</summary>
    /// <param name="remedy">For a refused value: what to write instead, if that is known. For an accepted one: a warning about it, or null.</param>
    public bool TryRead(ConfigKey key, ConfigNode node, out object? value, out string? remedy)
    {
        remedy = null;
        value = null;
        if (key.Kind == ConfigKind.Anything)
        {
            value = node;
            return true;
        }
        if (key.Kind == ConfigKind.Flag) return TryReadFlag(node, out value);
        if (node.IsNullScalar) return true;
        // The whole list is in quotes, as shells and templates write it.
        if (IsList(key.Kind) && node is ConfigNode.Scalar { Text: ['[' or '{', ..] quoted } && YamlText.ParseValue(quoted) is { } parsed and not ConfigNode.Scalar) node = parsed;
        if (IsList(key.Kind) && node is ConfigNode.Scalar written && (remedy = BrokenList(written.Text)) is not null) return false;
        return key.Kind switch
        {
            ConfigKind.Routes => TryReadRoutes(node, out value),
            ConfigKind.Databases => TryReadDatabases(node, out value, out remedy),
            ConfigKind.Texts => TryReadTexts(node, out value),
            ConfigKind.Networks => TryReadNetworks(node, out value),
            _ => node is ConfigNode.Scalar scalar && TryReadScalar(key, scalar.Text.Trim(), out value, out remedy),
        };
    }

    /// <summary>Reads a switch in any common spelling, such as <c>yes</c> or <c>off</c>.</summary>
    public static bool TryReadFlag(ConfigNode node, out object? value)
    {
        value = null;
        if (node is not ConfigNode.Scalar scalar) return false;
        switch (scalar.Text.Trim().ToLowerInvariant())
        {
            case "true" or "1" or "yes" or "on":
                value = true;
                return true;
            case "false" or "0" or "no" or "off" or "":
                value = false;
                return true;
            case "null" or "~":
                return true;
            default:
                return false;
        }
    }

    /// <summary>Splits a text that stands for a list at its commas. Names of hosts, networks and pages contain none.</summary>
    public static ImmutableArray<ConfigNode.Scalar> Split(ConfigNode.Scalar text) =>
        [.. text.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(part => text with { Text = part })];

    private bool TryReadScalar(ConfigKey key, string text, out object? value, out string? remedy)
    {
        (value, remedy) = (null, null);
        switch (key.Kind)
        {
            case ConfigKind.Text:
                value = text;
                return true;
            case ConfigKind.Path:
                value = text.Length == 0 ? null : paths.Resolve(text, out remedy);
                return text.Length == 0 || value is not null;
            case ConfigKind.Host:
                value = text;
                // The runtime's own check accepts typographic quotes as letters, so each letter is checked here too.
                if (Uri.CheckHostName(text) != UriHostNameType.Unknown && text.All(c => char.IsLetterOrDigit(c) || c is '.' or '-' or '_' or ':' or '%' or '[' or ']')) return true;
                remedy = text.Contains("://", StringComparison.Ordinal) ? "leave out what stands before and behind the host"
                    : text.Contains('$') ? "variables are not replaced in a configuration; write the name itself, or give the key as a variable of the environment"
                    : text.Contains(':') ? "a port has a key of its own" : null;
                return false;
            case ConfigKind.Choice:
                value = key.Choices.FirstOrDefault(choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase));
                if (value is null && key.Choices.FirstOrDefault(choice => text.StartsWith(choice, StringComparison.OrdinalIgnoreCase)) is { } near) remedy = $"did you mean {near}?";
                return value is not null;
            case ConfigKind.Url:
                value = text;
                return Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "ws" or "wss" or "http" or "https" && url.Host.Length > 0;
            case ConfigKind.Port:
                if (text.Contains("://", StringComparison.Ordinal)) remedy = "leave out what stands before the host";
                return TryReadPort(text, out value);
            case ConfigKind.Whole:
                return TryReadWhole(key, text, out value);
            case ConfigKind.Milliseconds:
                return TryReadTime(key, text, TimeSpan.FromMilliseconds(1), out value);
            case ConfigKind.Duration or ConfigKind.TokenLife:
                return TryReadTime(key, text, TimeSpan.FromSeconds(1), out value);
            case ConfigKind.Size:
                return TryReadSize(key, text, out value);
            default:
                return false;
        }
    }

    private static bool IsList(ConfigKind kind) => kind is ConfigKind.Routes or ConfigKind.Databases or ConfigKind.Texts or ConfigKind.Networks;

    /// <summary>What is wrong with a text where a list belongs; null if the text can be split at its commas.</summary>
    private static string? BrokenList(string text) => text switch
    {
        ['-', not ' ', ..] => "a space is missing behind the '-' of each entry",
        ['{', ..] => "the bracket '{' is not closed",
        ['[', ..] when !text.Contains(']') => "the bracket '[' is not closed",
        _ => null,
    };

    private static bool TryReadWhole(ConfigKey key, string text, out object? value)
    {
        value = null;
        if (!ByteSizes.TryReadNumber(text, 1, out var number)) return false;
        value = number;
        return number >= key.Min && number <= key.Max;
    }

    private static bool TryReadPort(string text, out object? value)
    {
        value = null;
        string? host = null;
        var colon = text.LastIndexOf(':');
        if (colon >= 0)
        {
            host = text[..colon].Trim('[', ']');
            if (host is "*" or "") host = null;
            else if (Uri.CheckHostName(host) == UriHostNameType.Unknown) return false;
        }
        if (!int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) || port is < 1 or > 65_535) return false;
        value = new ListenAddress(host, port);
        return true;
    }

    private static bool TryReadTime(ConfigKey key, string text, TimeSpan unit, out object? value)
    {
        var span = DurationText.Parse(text, unit, monthIsCapital: key.Kind != ConfigKind.TokenLife);
        value = span;
        return span is { } time && (key.Kind != ConfigKind.Milliseconds || (time.TotalMilliseconds >= key.Min && time.TotalMilliseconds <= key.Max));
    }

    private static bool TryReadSize(ConfigKey key, string text, out object? value)
    {
        value = null;
        if (!ByteSizes.TryRead(text, key.Thousand, out var number)) return false;
        value = number;
        return number >= key.Min && number <= key.Max;
    }

    private static bool TryReadTexts(ConfigNode node, out object? value)
    {
        value = node switch
        {
            ConfigNode.Scalar scalar => Split(scalar).Select(part => part.Text).ToImmutableArray(),
            ConfigNode.List list when list.Items.All(item => item is ConfigNode.Scalar) =>
                list.Items.Where(item => !item.IsNullScalar).Select(item => ((ConfigNode.Scalar)item).Text).ToImmutableArray(),
            _ => null,
        };
        return value is not null;
    }

    /// <summary>A single address counts as a network of its own.</summary>
    private static bool TryReadNetworks(ConfigNode node, out object? value)
    {
        value = null;
        if (!TryReadTexts(node, out var texts)) return false;
        var networks = ImmutableArray.CreateBuilder<IPNetwork>();
        foreach (var text in (ImmutableArray<string>)texts!)
        {
            if (IPAddress.TryParse(text, out var address)) networks.Add(new IPNetwork(address, address.GetAddressBytes().Length * 8));
            else if (IPNetwork.TryParse(text, out var network)) networks.Add(network);
            else return false;
        }
        value = networks.ToImmutable();
        return true;
    }

    private static bool TryReadRoutes(ConfigNode node, out object? value)
    {
        value = node switch
        {
            ConfigNode.List list => list.Items,
            ConfigNode.Scalar scalar => ImmutableArray<ConfigNode>.CastUp(Split(scalar)),
            // A single route as an object, without a list around it.
            ConfigNode.Map map when map.Find("hostname") is not null || map.Find("host") is not null || map.Find("url") is not null => ImmutableArray.Create<ConfigNode>(map),
            _ => null,
        };
        return value is not null;
    }

    /// <summary>The value is null if the list means every database.</summary>
    private static bool TryReadDatabases(ConfigNode node, out object? value, out string? remedy)
    {
        (value, remedy) = (null, null);
        ImmutableArray<ConfigNode> items = node switch { ConfigNode.List list => list.Items, ConfigNode.Scalar text => [.. Split(text)], _ => [] };
        if (items.IsEmpty && node is not ConfigNode.List) return false;
        var databases = ImmutableArray.CreateBuilder<ReplicatedDatabase>();
        foreach (var item in items)
        {
            if (item is ConfigNode.Scalar { Text: "*" }) return true;
            if (node is ConfigNode.Scalar { Quoted: false, Text: "true" or "false" }) return false;
            if (node is ConfigNode.Scalar { Text: "all" }) remedy = "'all' is the name of one database; '*' in quotes stands for every one";
            if (item is ConfigNode.Scalar one && one.Text.Contains(", ", StringComparison.Ordinal)) remedy = $"'{one.Text}' is the name of one database; give each an entry of its own";
            if (ReadDatabase(item) is not { } database) return false;
            databases.Add(database);
        }
        value = databases.ToImmutable();
        return true;
    }

    private static ReplicatedDatabase? ReadDatabase(ConfigNode item)
    {
        if (item is ConfigNode.Scalar { IsNull: false, Text.Length: > 0 } name) return new ReplicatedDatabase(name.Text);
        if (item is not ConfigNode.Map map || map.Find("name") is not ConfigNode.Scalar { IsNull: false } named) return null;
        object? sharded = null;
        if (map.Find("sharded") is { } flag && !TryReadFlag(flag, out sharded)) return null;
        object? copies = null;
        if (map.Find("replicateTo") is { IsNullScalar: false } number
            && !(number is ConfigNode.Scalar text && TryReadWhole(new ConfigKey("", ConfigKind.Whole), text.Text, out copies))) return null;
        return new ReplicatedDatabase(named.Text, sharded is true, (int?)(long?)copies);
    }
}
