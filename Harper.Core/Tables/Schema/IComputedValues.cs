using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>The port that computes the values of computed attributes, from expressions in schemas or functions of applications. Thread-safe.</summary>
public interface IComputedValues
{
    /// <summary>The encoded value; empty: undefined.</summary>
    /// <exception cref="Operations.OperationError">422: the expression passed a limit of its work.</exception>
    ReadOnlyMemory<byte> Compute(TableDefinition table, DerivedAttribute attribute, in EncodedRecord record);
}
