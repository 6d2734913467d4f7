using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Configuration;

namespace Harper.Host.Configuration;

/// <summary>Reads the sources other than the file into layers, and collects their errors.</summary>
internal static class ConfigSources
{
    /// <summary>Variables with these prefixes are surely meant for this node, so a misspelt one is worth a warning.</summary>
    private static readonly string[] OwnPrefixes = ["REPLICATION_", "OPERATIONSAPI_", "AUTHENTICATION_", "LOGGING_", "STORAGE_", "ANALYTICS_", "HTTP_", "NODE_", "BULKLOAD_", "TELEMETRY_"];

    /// <summary>Sections that a single variable may hold as JSON, as in the original.</summary>
    private static readonly string[] WholeSections = ["databases", "replication"];

    public static ConfigLayer FromEnvironment(IReadOnlyDictionary<string, string> environment, List<string> warnings)
    {
        var layer = ConfigLayer.Of("environment", ConfigNode.Map.Empty);
        foreach (var (name, text) in environment.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (WholeSections.FirstOrDefault(section => section.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } whole)
            {
                if (AsSection(YamlText.ParseValue(text)) is { } section) layer = layer.With([whole], section, "environment " + name);
                else if (text.Length > 0) warnings.Add($"the environment variable {name} holds no section of the configuration and is not read; write it as JSON: {name}={{\"...\": ...}}");
            }
            else if (ConfigCatalogue.ByFlatName.TryGetValue(name, out var key))
                layer = layer.With(key.Parts, ParseValue(key, text), "environment " + name);
            else if (FormerKeys.VariableFor(name) is { } today && !environment.Keys.Contains(today, StringComparer.OrdinalIgnoreCase))
                warnings.Add($"the environment variable {name} is not read any more; its name is {today}");
            else if (OwnPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)) && NearestName.Find(name, FlatNames) is { } nearest
                && NearestName.Distance(name, nearest) <= 2)
                warnings.Add($"the environment variable {name} is not known; did you mean {nearest}?");
            else if (name.StartsWith("DATABASES_", StringComparison.OrdinalIgnoreCase))
                warnings.Add($"the environment variable {name} is not read; all databases stand in one: DATABASES={{\"data\": {{\"path\": \"...\"}}}}");
        }
        return layer;
    }

    /// <summary>Flags: <c>--KEY value</c> or <c>--KEY=value</c>, names in any case.</summary>
    public static ConfigLayer FromCommandLine(IReadOnlyList<string> arguments, List<string> errors)
    {
        var layer = ConfigLayer.Of("command line", ConfigNode.Map.Empty);
        foreach (var (name, value, argument) in Flags(arguments))
        {
            if (StartVariables.Has(name)) continue;
            var isFlag = argument.StartsWith("--", StringComparison.Ordinal);
            if (isFlag && value is not null && WholeSections.Contains(name, StringComparer.OrdinalIgnoreCase) && AsSection(YamlText.ParseValue(value)) is { } section)
                layer = layer.With([name.ToLowerInvariant()], section, "command line --" + name);
            else if (!isFlag || !ConfigCatalogue.ByFlatName.TryGetValue(name, out var key))
            {
                var nearest = FormerKeys.VariableFor(name) ?? NearestName.Find(name, FlatNames);
                errors.Add($"'{argument}' on the command line is no known key{(nearest is null ? "" : $"; did you mean --{nearest}?")}");
            }
            else if (value is null) errors.Add($"--{name} on the command line lacks a value; allowed is {key.Allowed}");
            else layer = layer.With(key.Parts, ParseValue(key, value), "command line --" + name);
        }
        return layer;
    }

    /// <summary>The names on the command line with their values; the value is null if there is none.</summary>
    public static IEnumerable<(string Name, string? Value, string Argument)> Flags(IReadOnlyList<string> arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var argument = arguments[i];
            var equals = argument.IndexOf('=', StringComparison.Ordinal);
            var name = (equals < 0 ? argument : argument[..equals]).TrimStart('-');
            if (equals >= 0) yield return (name, argument[(equals + 1)..], argument);
            else if (i + 1 < arguments.Count && !arguments[i + 1].StartsWith("--", StringComparison.Ordinal)) yield return (name, arguments[++i], argument);
            else yield return (name, null, argument);
        }
    }

    /// <summary>Reads a variable that holds a JSON object of the same form as the file. Flattened names are understood too.</summary>
    public static ConfigLayer FromJson(string variable, IReadOnlyDictionary<string, string> environment, List<string> errors)
    {
        if (!environment.TryGetValue(variable, out var text) || string.IsNullOrWhiteSpace(text)) return ConfigLayer.Of(variable, ConfigNode.Map.Empty);
        try
        {
            using var json = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = 32 });
            if (ConfigJson.FromJson(json.RootElement) is ConfigNode.Map map) return ConfigLayer.Of(variable, Unflatten(map));
            errors.Add($"{variable} must be a JSON object of configuration keys");
        }
        catch (JsonException failure)
        {
            errors.Add($"{variable} is not JSON: {failure.Message}");
        }
        return ConfigLayer.Of(variable, ConfigNode.Map.Empty);
    }

    /// <summary>Gives flattened names (<c>logging_level</c>) their place in the tree.</summary>
    public static ConfigNode.Map Unflatten(ConfigNode.Map map)
    {
        var root = ConfigNode.Map.Empty;
        foreach (var (name, value) in map.Entries)
            root = ConfigCatalogue.ByFlatName.TryGetValue(name, out var key) ? ConfigNode.Put(root, key.Parts, value) : Merge(root, name, value);
        return root;
    }

    /// <summary>Writes the values of <paramref name="above"/> over those of <paramref name="below"/>. Sections are joined, other values replaced.</summary>
    public static ConfigNode.Map Overlay(ConfigNode.Map below, ConfigNode.Map above)
    {
        foreach (var (name, value) in above.Entries) below = Merge(below, name, value);
        return below;
    }

    /// <summary>Reads a section from an object, or from a list of objects, which the original takes for databases. Null if the value is neither.</summary>
    public static ConfigNode.Map? AsSection(ConfigNode value) => value switch
    {
        ConfigNode.Map map => map,
        ConfigNode.List list when list.Items.All(item => item is ConfigNode.Map) => list.Items.Cast<ConfigNode.Map>().Aggregate(ConfigNode.Map.Empty, Overlay),
        _ => null,
    };

    /// <summary>Texts and paths are taken as written and not parsed: <c>/data #1</c> holds no comment, and <c>~</c> is a folder.</summary>
    private static ConfigNode ParseValue(ConfigKey key, string text) =>
        key.Kind is ConfigKind.Text or ConfigKind.Path && text is not ("" or "null") && text[0] is not ('"' or '\'') ? new ConfigNode.Scalar(text, Quoted: true) : YamlText.ParseValue(text);

    private static ConfigNode.Map Merge(ConfigNode.Map map, string name, ConfigNode value) =>
        value is ConfigNode.Map inner && map.Find(name) is ConfigNode.Map present
            ? map.With(name, Overlay(present, inner))
            : map.With(name, value);

    private static IEnumerable<string> FlatNames => ConfigCatalogue.ByFlatName.Keys;
}
