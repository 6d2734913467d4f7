using Harper.Core.BulkLoad;
using Harper.Core.Outside;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>
/// The port to a library that speaks the protocol of S3. When the server refuses, the methods throw an <see cref="Core.Operations.OperationError"/> that says
/// why.
/// </summary>
public interface IObjectStore
{
    /// <summary>Downloads an object into a file. A part that the file has already is kept if it is of the same version of the object.</summary>
    /// <param name="version">The version of which the file has a part; null: it has none.</param>
    /// <param name="began">Gets the object's version before its first byte is written.</param>
    Task DownloadAsync(ObjectPlace place, OutboundPolicy policy, string file, string? version, Action<string> began, Action<long, long> progress, CancellationToken cancellation);

    /// <summary>Uploads a file as an object. The object appears as a whole or not at all.</summary>
    /// <param name="isAgain">An earlier try may have left parts of the object.</param>
    Task UploadAsync(ObjectPlace place, OutboundPolicy policy, string file, string contentType, bool isAgain, Action<long, long> progress, CancellationToken cancellation);

    /// <summary>Uploads a file as an object, and removes the parts that an earlier try has left.</summary>
    internal async Task<StoredObject> UploadAsync(ObjectPlace place, OutboundPolicy policy, ObjectUpload upload, CancellationToken cancellation)
    {
        await UploadAsync(place, policy, upload.File, upload.ContentType, upload.Earlier is not null, upload.Progress, cancellation).ConfigureAwait(false);
        return new StoredObject(null, null);
    }
}

/// <param name="Earlier">The id of an upload in parts that a stop of the node cut off; null: there is none.</param>
/// <param name="Began">Gets the id of an upload in parts before its first part is sent.</param>
/// <param name="Progress">Gets the bytes that were sent, and those of the whole file.</param>
internal sealed record ObjectUpload(string File, string ContentType, string? Earlier, Action<string> Began, Action<long, long> Progress);

/// <param name="VersionId">Null: the bucket keeps no versions.</param>
internal sealed record StoredObject(string? ETag, string? VersionId);

/// <param name="IsGuarded">Texts of CSV get a <see cref="FormulaGuard"/>.</param>
/// <param name="Folder">Where rows of CSV wait until all columns are known; null: in memory.</param>
internal sealed record ExportStyle(ExportedRecords Records, bool IsGuarded, string? Folder);

/// <summary>The port to the writer of export files. This node can load their formats again.</summary>
public interface IExportWriter
{
    /// <param name="isCsv">True: CSV; false: JSON.</param>
    Task WriteAsync(OperationAnswer answer, bool isCsv, Stream file, CancellationToken cancellation);

    internal Task WriteAsync(OperationAnswer answer, ExportStyle style, Stream file, CancellationToken cancellation) =>
        WriteAsync(answer, style.Records.IsCsv, file, cancellation);
}
