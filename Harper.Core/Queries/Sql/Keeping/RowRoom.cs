namespace Harper.Core.Sql.Keeping;

/// <summary>The memory of one step, which several keepers of rows share. When it is full they go on in the scratch file.</summary>
internal sealed class RowRoom(SqlRun run)
{
    public SqlRun Run => run;

    public long Bytes { get; private set; }

    /// <summary>A keeper always has room for a few rows, so that a large one does not send all small ones to the file.</summary>
    public bool HasRoomFor(long ownBytes) =>
        !Threshold.SpilledSubSelect.IsExceeded(Bytes, run.Host.StepBytes) || !Threshold.SpilledSubSelect.IsExceeded(ownBytes, run.Host.StepBytes / 256);

    /// <summary>A negative number gives memory back.</summary>
    public void Hold(long bytes)
    {
        Bytes += bytes;
        run.Hold(bytes);
    }
}
