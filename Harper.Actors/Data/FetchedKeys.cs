using Harper.Actors.Residency;
using Harper.Core.Permissions;
using Harper.Core.Reading;

namespace Harper.Actors.Data;

/// <summary>The records of some keys that other nodes hold, as far as the caller's rule shows them.</summary>
internal sealed class FetchedKeys(IFetchingCursor records, RowTest? rule) : IDisposable
{
    /// <summary>Null: there are no more.</summary>
    public async ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation)
    {
        while (await records.NextAsync(cancellation).ConfigureAwait(false) is { } record)
            if (rule?.Passes(record.Record) != false) return record;
        return null;
    }

    public void Dispose() => records.Dispose();
}
