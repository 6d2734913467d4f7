using System.Collections.Immutable;
using Harper.Core.Configuration;

namespace Harper.Host.Configuration;

/// <summary>The effective value of each path, taken from the strongest layer that has the key.</summary>
internal sealed class ConfigValues(ConfigValueReader reader)
{
    private static readonly Dictionary<string, int> Places = ConfigCatalogue.Keys.Index().ToDictionary(key => key.Item.Path, key => key.Index);

    public const string DefaultSource = "default";

    private readonly Dictionary<string, ConfigEntry> _entries = new(StringComparer.Ordinal);

    /// <summary>Finds the value of every key of the catalogue in the layers, strongest first, and reports wrong values and unknown keys.</summary>
    public static ConfigValues Resolve(IReadOnlyList<ConfigLayer> layers, ConfigValueReader reader, List<string> errors, List<string> warnings)
    {
        var values = new ConfigValues(reader);
        foreach (var layer in layers)
            foreach (var (path, key, node) in layer.Leaves())
                values.Take(layer, path, key, node, errors, warnings);
        foreach (var key in ConfigCatalogue.Keys)
            if (!key.HasWildcard && !values._entries.ContainsKey(key.Path)) values._entries[key.Path] = values.Standard(key);
        return values;
    }

    /// <summary>Known keys in catalogue order, then unknown ones as they came.</summary>
    public ImmutableArray<ConfigEntry> Entries =>
    [
        .. _entries.Values.Where(entry => entry.Key is not null).OrderBy(entry => Places.GetValueOrDefault(entry.Key!.Path, -1)),
        .. _entries.Values.Where(entry => entry.Key is null),
    ];

    /// <summary>The value, or the default when it is null or wrong.</summary>
    public T? Get<T>(ConfigKey key)
    {
        var entry = _entries[key.Path];
        return (T?)(entry.Value ?? (entry.Source == DefaultSource ? null : Standard(key).Value));
    }

    /// <summary>The value as given: an explicit null is null, not the default.</summary>
    public T? Given<T>(ConfigKey key) => (T?)_entries[key.Path].Value;

    public bool IsGiven(ConfigKey key) => _entries[key.Path].Source != DefaultSource;

    /// <summary>Given, and not as null. Such a value holds on any machine.</summary>
    public bool IsSet(ConfigKey key) => IsGiven(key) && _entries[key.Path].Value is not null;

    /// <summary>The value that is set, or else as much of the default as fits the machine.</summary>
    public long Fitted(ConfigKey key, long fits) => IsSet(key) ? Get<long>(key) : Math.Min(Get<long>(key), fits);

    public ConfigNode? NodeOf(ConfigKey key) => _entries[key.Path].Node;

    public string SourceOf(ConfigKey key) => _entries[key.Path].Source;

    /// <summary>The values of a key with a wildcard, each with the name in the wildcard's place.</summary>
    public IEnumerable<(string Name, object Value)> Named(ConfigKey key) =>
        _entries.Values.Where(entry => entry.Key == key && entry.Value is not null).Select(entry => (Name(entry.Path, key.Path), entry.Value!));

    private static string Name(string path, string form)
    {
        var start = form.IndexOf('*', StringComparison.Ordinal);
        return path[start..^(form.Length - start - 1)];
    }

    private void Take(ConfigLayer layer, string[] parts, ConfigKey? key, ConfigNode node, List<string> errors, List<string> warnings)
    {
        var path = string.Join('.', parts);
        var source = layer.LabelOf(path) + (node.Line > 0 ? $", line {node.Line}" : "");
        if (_entries.TryGetValue(path, out var stronger))
        {
            if (key is { IsJoined: true } && stronger.Node is ConfigNode.Map above && node is ConfigNode.Map below)
            {
                var joined = ConfigSources.Overlay(below, above);
                _entries[path] = stronger with { Node = joined, Value = joined, Source = $"{stronger.Source}, {source}" };
            }
            return;
        }
        object? value = null;
        if (key is null)
        {
            if (ConfigCatalogue.IsSection(parts) && node is not ConfigNode.Map) errors.Add($"{path} is '{node.Display()}' ({source}); allowed is a section with keys below it{UnknownKeys.HintOfSection(node)}");
            else warnings.Add($"unknown key {path} ({source}) is kept and has no effect{UnknownKeys.Hint(parts, layer.Root)}");
        }
        else if (!reader.TryRead(key, node, out value, out var remedy))
        {
            errors.Add($"{path} is '{node.Display()}' ({source}); allowed is {key.Allowed}{(remedy is null ? "" : "; " + remedy)}");
            value = null;
        }
        else if (remedy is not null)
        {
            warnings.Add($"{path} ({source}): {remedy}");
        }
        _entries[path] = new ConfigEntry(path, key, node, value, source);
    }

    private ConfigEntry Standard(ConfigKey key)
    {
        if (key.Default is null) return new ConfigEntry(key.Path, key, null, null, DefaultSource);
        var node = YamlText.ParseValue(key.Default);
        reader.TryRead(key, node, out var value, out _);
        return new ConfigEntry(key.Path, key, node, value, DefaultSource);
    }
}
