using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>Compares the <c>@renamed</c> directives of a schema file with the table to which it is deployed.</summary>
/// <param name="table">The table before the deployment; null if it does not exist.</param>
internal sealed class DeployedRenames(TableSpec file, TableDefinition? table)
{
    private readonly ImmutableDictionary<string, string?> _known = FormerNames.In(table?.NestedTypes);

    /// <summary>The renames that the file asks for. A <c>from</c> that was renamed before also stands for that attribute's current name.</summary>
    public ImmutableDictionary<string, string?> Requested
    {
        get
        {
            var requested = FormerNames.In(file.NestedTypes);
            foreach (var (old, name) in requested)
            {
                if (_known.GetValueOrDefault(old) is { } current && current != name && !_known.ContainsKey(name!))
                    requested = requested.SetItem(current, name);
            }

            return requested;
        }
    }

    public bool ChangesTable => Requested.Keys.Any(old => table?.Find(old) is not null);

    private ImmutableDictionary<string, string?> All => field ??= FormerNames.United(_known, Requested);

    public string NameAfter(string attribute) => All.GetValueOrDefault(attribute) ?? attribute;

    public IEnumerable<string> Warnings()
    {
        foreach (var (old, name) in Requested.Where(rename => !_known.ContainsKey(rename.Key) && table?.Find(rename.Key) is null))
            yield return $"type {file.Name}: the table has no attribute '{old}': check 'from' of @renamed on {name}";
        foreach (var name in file.Attributes.Select(attribute => attribute.Name).Where(name => NameAfter(name) != name))
            yield return $"type {file.Name}: '{name}' was renamed to '{NameAfter(name)}', and reads return that name: use it in the schema and in the code";
    }
}
