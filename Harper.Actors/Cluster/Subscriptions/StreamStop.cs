namespace Harper.Actors.Subscriptions;

/// <summary>
/// Keeps a stream to an original from stopping between a record and the end of its blobs. The original would wait for the rest, and append to it what the next
/// stream on the socket sends under the same name. The actor and the stream call it from different threads.
/// </summary>
internal sealed class StreamStop
{
    private readonly Lock _lock = new();
    private bool _isAsked;
    private bool _isWithinBlobs;

    /// <summary>True: the stream may be cut now. False: it ends by itself after its blobs.</summary>
    public bool Ask()
    {
        lock (_lock)
        {
            _isAsked = true;
            return !_isWithinBlobs;
        }
    }

    /// <summary>The stream is about to send records with blobs, or has sent the last piece. It ends here if it was asked to.</summary>
    public void Pass(bool intoBlobs)
    {
        lock (_lock)
        {
            if (_isAsked) throw new OperationCanceledException();
            _isWithinBlobs = intoBlobs;
        }
    }
}
