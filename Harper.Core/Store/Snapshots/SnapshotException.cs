namespace Harper.Core.Snapshots;

/// <summary>A snapshot cannot be used, so the database is copied row by row.</summary>
internal sealed class SnapshotException(string reason) : Exception(reason)
{
    public static void ThrowIf(string? obstacle)
    {
        if (obstacle is not null) throw new SnapshotException(obstacle);
    }
}
