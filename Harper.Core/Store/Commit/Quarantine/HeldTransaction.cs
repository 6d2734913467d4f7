namespace Harper.Core.Commit;

/// <summary>A transaction that was set aside at the source of a copy, unchanged and with the reason (rule 24).</summary>
/// <param name="IsCopied">True for a row that a copy had brought to the source. It is not logged.</param>
public sealed record HeldTransaction(QuarantinedTransaction Entry, bool IsCopied);

/// <summary>A piece of a blob's content. Pieces follow each other without a gap, from 0 to the last.</summary>
/// <param name="File">The id by which the record refers to the blob.</param>
/// <param name="Error">Comes with the last piece: why the sender could not send the whole content.</param>
public sealed record BlobPiece(string File, long Offset, bool IsLast, string? Error, ReadOnlyMemory<byte> Content)
{
    /// <summary>The transaction that refers to the blob; default while that is not known.</summary>
    public Records.Stamp Of { get; init; }

    /// <summary>Comes with the last piece: a record has taken this file just before, so none may be left to take it again.</summary>
    internal bool IsRepeated { get; init; }
}
