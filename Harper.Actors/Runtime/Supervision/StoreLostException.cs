using Harper.Core.Identity;

namespace Harper.Actors.Commit;

/// <summary>The store of a database failed for good. The node can no longer promise to keep anything, so it stops.</summary>
public sealed class StoreLostException(DatabaseName database, string reason, Exception? cause = null)
    : Exception($"The store of database '{database}' is lost: {reason}", cause)
{
    public DatabaseName Database { get; } = database;
}
