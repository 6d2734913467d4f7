using Harper.Core.Reading;

namespace Harper.Actors.Residency;

/// <summary>A cursor whose records come from other nodes, in batches.</summary>
internal interface IFetchingCursor : IRecordCursor
{
    /// <summary>Null: there are no more.</summary>
    ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation);

    /// <summary>Fetches further records, if none is at hand.</summary>
    Task RefillAsync(CancellationToken cancellation);
}
