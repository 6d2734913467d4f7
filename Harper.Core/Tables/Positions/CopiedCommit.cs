using Harper.Core.Identity;
using Harper.Core.Keys;

namespace Harper.Core.Positions;

/// <summary>The Raft commit as of which a hub's copy has brought an edge the rows of one filtered table (rule 50).</summary>
/// <param name="LastKey">Null: the copy has passed the whole table.</param>
internal sealed record CopiedCommit(NodeName Hub, double Commit, RecordKey? LastKey);
