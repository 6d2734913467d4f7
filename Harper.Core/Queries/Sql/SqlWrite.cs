using Harper.Core.Keys;
using Harper.Core.Transactions;

namespace Harper.Core.Sql;

/// <summary>The write of one record.</summary>
/// <param name="Key">Null for an insert.</param>
/// <param name="Record">A JSON object; empty for a delete.</param>
/// <param name="Condition">That the attributes which the statement read are unchanged; null: it read only the key.</param>
public readonly record struct SqlWrite(KeyName? Key, ReadOnlyMemory<byte> Record, WriteCondition? Condition);
