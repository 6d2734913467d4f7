using System.Collections.Frozen;
using Harper.Core.Operations;

namespace Harper.Actors.Operations;

/// <summary>All operations of this node, by name and alias. It is composed from the families once, at start.</summary>
public sealed class OperationCatalog
{
    private const int LongestEchoed = 100;

    private readonly FrozenDictionary<string, OperationEntry> _byName;

    /// <summary>Throws when two families declare the same name, which is a mistake in the program and not of a caller.</summary>
    public OperationCatalog(IEnumerable<IOperationFamily> families)
    {
        var byName = new Dictionary<string, OperationEntry>(StringComparer.Ordinal);
        foreach (var entry in families.SelectMany(family => family.Entries))
            foreach (var name in entry.Aliases.Prepend(entry.Name))
                if (!byName.TryAdd(name, entry)) throw new InvalidOperationException($"Operation '{name}' is declared twice.");
        _byName = byName.ToFrozenDictionary(StringComparer.Ordinal);
    }

    public IEnumerable<string> Names => _byName.Keys;

    /// <summary>Every operation's row once, without its aliases.</summary>
    public IEnumerable<OperationEntry> Entries => _byName.Values.Distinct();

    public bool Has(string operation) => _byName.ContainsKey(operation);

    internal OperationEntry? TryFind(string? operation) => operation is not null && _byName.TryGetValue(operation, out var entry) ? entry : null;

    public OperationEntry Find(string operation)
    {
        if (_byName.TryGetValue(operation, out var entry)) return entry;
        throw OperationError.Bad($"Operation '{(operation.Length <= LongestEchoed ? operation : operation[..LongestEchoed] + "...")}' not found");
    }
}
