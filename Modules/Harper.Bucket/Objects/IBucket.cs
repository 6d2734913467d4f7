namespace Harper.Actors.Buckets;

/// <summary>The port to a place for objects. An object appears whole or not at all. Failures are an <see cref="IOException"/> with cause and remedy.</summary>
internal interface IBucket : IDisposable
{
    /// <summary>A delete has shown that the bucket is versioned, so it goes on storing what is deleted.</summary>
    bool KeepsDeleted => false;

    Task PutAsync(string name, ArraySegment<byte> bytes, CancellationToken cancellation);

    /// <summary>Null: there is no such object.</summary>
    /// <exception cref="InvalidDataException">The object exists, but is archived or too long.</exception>
    Task<byte[]?> GetAsync(string name, CancellationToken cancellation);

    /// <summary>The names directly below a prefix that ends with a slash, in order. The list may be out of date.</summary>
    IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken cancellation);

    Task DeleteAsync(string name, CancellationToken cancellation);
}
