using Harper.Core.Operations;

namespace Harper.Core.Sql;

/// <summary>The parser took ALL for a keyword, but a table has a column of that name. So the statement must be parsed again.</summary>
/// <param name="refusal">The answer if it cannot be read with that column.</param>
internal sealed class ColumnAllException(OperationError refusal) : Exception(refusal.Message)
{
    public OperationError Refusal => refusal;
}
