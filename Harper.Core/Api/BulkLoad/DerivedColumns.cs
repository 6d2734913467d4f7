using Harper.Core.Keys;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Lets a load leave out the computed and related attributes of an export, and names them. Their values cannot be compared with what a read shows, because
/// the file may lack their inputs, and the related records may be loaded later.
/// </summary>
internal sealed class DerivedColumns : IDerivedValues
{
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);

    public IEnumerable<string> Notes => _names.Select(name => $"The values of '{name}' were left out, because the table works them out itself");

    public bool Shows(TableDefinition table, KeyName key, EncodedRecord written, DerivedAttribute attribute, ReadOnlySpan<byte> value)
    {
        _names.Add(attribute.Name);
        return true;
    }
}
