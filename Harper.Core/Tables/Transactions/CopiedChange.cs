using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>One change of a copied row, with its own stamp. The base comes first, then its patches in ascending order (rule 22).</summary>
public readonly record struct CopiedChange(Change Change, Stamp Stamp);
