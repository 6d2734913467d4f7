using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>Knows what a read shows for computed and related attributes, so that a write can tell one that was only read from one that was assigned.</summary>
internal interface IDerivedValues
{
    /// <summary>Whether the caller would read this value for the record as it is stored, or as it is written.</summary>
    bool Shows(TableDefinition table, KeyName key, EncodedRecord written, DerivedAttribute attribute, ReadOnlySpan<byte> value);
}
