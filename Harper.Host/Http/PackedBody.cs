using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>
/// Compresses an answer once it has turned out long, and sets the headers that say so. Disposing it sends nothing, so an answer that failed has no end.
/// </summary>
internal sealed class PackedBody(Stream output, HttpResponse response, string coding, long fromBytes) : Stream
{
    /// <summary>No more than this is held back to see whether an answer of unknown length is long.</summary>
    private const int MaxHeldBytes = 64 * 1024;

    /// <summary>The beginning of the answer as it is, and later what the coder has made.</summary>
    private readonly MemoryStream _unsent = new();

    private Stream? _coder;
    private bool _isPlain;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_isPlain |= _coder is null && _unsent.Length == 0 && response.ContentLength < fromBytes) return output.WriteAsync(buffer, cancellationToken);
        if (_coder is null && _unsent.Length + buffer.Length < Math.Min(fromBytes, MaxHeldBytes))
        {
            _unsent.Write(buffer.Span);
            return ValueTask.CompletedTask;
        }
        (_coder ??= Begin()).Write(buffer.Span);
        return _unsent.Length < MaxHeldBytes ? ValueTask.CompletedTask : SendAsync(cancellationToken);
    }

    /// <summary>A client gets the records of a slow search no later than without compression.</summary>
    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_coder is null) return;
        await _coder.FlushAsync(cancellationToken).ConfigureAwait(false);
        await SendAsync(cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask FinishAsync(CancellationToken cancellation)
    {
        if (_coder is not null) await _coder.DisposeAsync().ConfigureAwait(false);
        if (!_isPlain && !response.HasStarted) response.ContentLength = _unsent.Length;
        await SendAsync(cancellation).ConfigureAwait(false);
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _coder?.Dispose();
        _unsent.Dispose();
        base.Dispose(disposing);
    }

    private Stream Begin()
    {
        (response.ContentLength, response.Headers.ContentEncoding) = (null, coding);
        response.Headers.Append("Vary", "Accept-Encoding");
        var held = _unsent.ToArray();
        _unsent.SetLength(0);
        var coder = Packing.CoderOf(coding, _unsent);
        coder.Write(held);
        return coder;
    }

    private async ValueTask SendAsync(CancellationToken cancellation)
    {
        if (_unsent.Length > 0) await output.WriteAsync(_unsent.GetBuffer().AsMemory(0, (int)_unsent.Length), cancellation).ConfigureAwait(false);
        _unsent.SetLength(0);
    }
}
