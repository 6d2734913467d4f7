using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Charges a session's temporary rows to the node's request memory, and to the share of it that all temporary tables may take.</summary>
/// <param name="retained">The earlier versions that a rollback or an open cursor can still read.</param>
internal sealed class TemporaryMemory(PgParts parts, Func<IEnumerable<TemporaryObjects?>> retained)
{
    private long _charged;

    /// <summary>Must succeed before the session keeps a new version.</summary>
    public void Reserve(TemporaryObjects? next)
    {
        if (next is null) return;
        var (bytes, share, requests) = (BytesWith(next), parts.TemporaryTables, parts.Data.Memory);
        ShrinkTo(bytes);
        var more = bytes - _charged;
        if (more == 0) return;
        if (!share.TryTake(more))
        {
            throw PgError.Of("54000", $"the temporary tables of all sessions take at most {share.Limit >> 20} MiB on this node: "
                + "drop some, use a permanent table, or give the node more memory");
        }

        if (!requests.TryTake(more))
        {
            share.Return(more);
            throw requests.Refusal(bytes, requests.Used - _charged);
        }

        _charged = bytes;
    }

    /// <summary>Returns the memory of the versions that are no longer retained.</summary>
    public void Trim(TemporaryObjects? current)
    {
        if (_charged > 0) ShrinkTo(BytesWith(current));
    }

    public void ReleaseAll() => ShrinkTo(0);

    private long BytesWith(TemporaryObjects? current) => TemporaryObjects.BytesOf(retained().Append(current));

    private void ShrinkTo(long bytes)
    {
        if (bytes >= _charged) return;
        parts.TemporaryTables.Return(_charged - bytes);
        parts.Data.Memory.Return(_charged - bytes);
        _charged = bytes;
    }
}
