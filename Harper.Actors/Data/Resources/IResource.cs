namespace Harper.Actors.Resources;

/// <summary>
/// Answers requests under one path of the data port: an exported table, or a class of an application. One instance serves all requests at once, so the state of
/// a request is kept in the request.
/// </summary>
public interface IResource
{
    /// <summary>The path below the root, without slashes at its ends: <c>Dog</c>, <c>deep/path</c>; empty: the root itself.</summary>
    string Path { get; }

    /// <summary>The supported methods, in capitals.</summary>
    IReadOnlyList<string> Methods => ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "QUERY", "OPTIONS"];

    /// <summary>The table whose records <c>QUERY</c> finds here; null: the resource is no table.</summary>
    internal (Core.Identity.DatabaseName Database, Core.Identity.TableName Table)? ShownTable => null;

    /// <summary>Every write goes to <see cref="ShownTable"/> as it is, without code of an application.</summary>
    internal bool WritesAsTable => false;

    /// <summary>The path is a <see cref="Core.Rest.PathPattern"/>. The target of a request is then the URL's whole path.</summary>
    internal bool HasParameters => false;

    /// <summary>
    /// Answers a request. The resource adds its writes to <see cref="ResourceRequest.Data"/>; the HTTP endpoint commits them after this method returned, all or
    /// none, even if several resources and tables took part. After an exception nothing is written.
    /// </summary>
    /// <exception cref="Core.Operations.OperationError">The error that the client gets.</exception>
    ValueTask<ResourceAnswer> RunAsync(ResourceRequest request, CancellationToken cancellation);

    /// <summary>
    /// The events from now on, or from after the last event that the reader has seen. Serves server-sent events and WebSockets. It ends when the reader
    /// disconnects.
    /// </summary>
    /// <param name="after">The id of the last event that the reader has seen; null: none.</param>
    IAsyncEnumerable<ResourceEvent> SubscribeAsync(ResourceRequest request, string? after, CancellationToken cancellation) =>
        throw new Core.Operations.OperationError(405, $"{Path} has no events to subscribe to") { Kind = "ClientError" };
}
