using System.Collections.Immutable;
using System.Text.Json;

namespace Harper.Actors.Configuration;

/// <summary>
/// The node's configuration as operations read and change it. Changes take effect at the next start, except for routes: their operation also hands them to
/// membership. Safe for any thread; changes run one at a time.
/// </summary>
public interface IConfigurationStore
{
    /// <summary>Writes the whole configuration as one JSON object: effective values, unknown keys as they stand in the file, secrets redacted.</summary>
    void Write(Utf8JsonWriter writer);

    /// <summary>
    /// Sets keys by their flattened names (<c>logging_level</c>, any case) and writes the file, after copying the old one to <c>backup/</c>.
    /// Throws OperationError 400 with every fault when the next start would refuse a value; nothing is written then (R-SYS-06).
    /// </summary>
    ConfigurationChange Set(IEnumerable<KeyValuePair<string, JsonElement>> changes);

    /// <summary>The routes as written in the file, or as given by the environment.</summary>
    ImmutableArray<JsonElement> Routes { get; }

    /// <summary>Writes <c>replication.routes</c>; entries are kept as given.</summary>
    ConfigurationChange SetRoutes(IEnumerable<JsonElement> routes);
}

/// <summary>The result of a change.</summary>
/// <param name="Warnings">Unknown keys with the nearest known one, and keys that a stronger source than the file overrides.</param>
/// <param name="BackupFile">The copy of the previous file.</param>
public sealed record ConfigurationChange(ImmutableArray<string> Warnings, string? BackupFile);
