using System.Buffers;
using Harper.Actors.Borders;
using Microsoft.Win32.SafeHandles;

namespace Harper.Host.Http;

/// <summary>The client read nothing of its answer for too long.</summary>
internal sealed class IdleReaderException(TimeSpan patience)
    : IOException($"The client took nothing of its answer for {patience.TotalSeconds:0} s, so the connection was ended");

/// <summary>
/// Takes an answer as fast as the node makes it, and sends it as fast as the client reads it. The part that a slow client has not read yet waits in a file, so
/// that a search can end, and release the snapshot that it reads, without waiting for the client. The client may take hours, as long as it goes on reading.
/// </summary>
/// <param name="folder">The folder for that file.</param>
/// <param name="patience">How long the client may read nothing.</param>
internal sealed class PatientAnswer(Stream output, string folder, TimeSpan patience, CancellationToken gone) : Stream
{
    /// <summary>
    /// The most bytes of all answers that wait in files. Beyond this, or if the disk is full, an answer is made only as fast as its client reads it.
    /// </summary>
    private const long FileBudgetBytes = 8L << 30;

    /// <summary>A client must read this much within the patience, which is some hundred bytes a second.</summary>
    private const int PieceBytes = 16 * 1024;

    /// <summary>A client that reads a piece within this time needs no file.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(50);

    private static long _filed;

    private readonly Lock _lock = new();
    private Task _sending = Task.CompletedTask;
    private TaskCompletionSource? _more;
    private SafeFileHandle? _file;
    private Keystream? _key;
    private long _written;
    private long _read;
    private bool _whole;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Bytes that wait in the file.</summary>
    internal long Waiting => Interlocked.Read(ref _written) - Interlocked.Read(ref _read);

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.IsEmpty) return;
        if (_file is not null)
        {
            if (_sending.IsFaulted || _sending.IsCanceled) await _sending.ConfigureAwait(false);
            if (await KeepAsync(buffer).ConfigureAwait(false)) return;
            // There is no room on the disk: from here on the answer waits for its client.
            await FinishAsync().ConfigureAwait(false);
        }
        var piece = ArrayPool<byte>.Shared.Rent(buffer.Length);
        buffer.CopyTo(piece);
        _sending = SendAsync(piece, buffer.Length);
        if (!_sending.IsCompleted) await _sending.WaitAsync(Slow, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_sending.IsCompleted || !Open()) await _sending.ConfigureAwait(false);
        else _sending = FollowAsync(_sending);
    }

    /// <summary>Marks the answer as complete, and returns when the client has read it.</summary>
    public async ValueTask FinishAsync()
    {
        lock (_lock) _whole = true;
        _more?.TrySetResult();
        try
        {
            await _sending.ConfigureAwait(false);
        }
        finally
        {
            Release();
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) _ = CloseAfterAsync(_sending);
        base.Dispose(disposing);
    }

    private async Task SendAsync(byte[] rented, int length)
    {
        try
        {
            for (var at = 0; at < length; at += PieceBytes) await SendAsync(rented.AsMemory(at, Math.Min(PieceBytes, length - at))).ConfigureAwait(false);
            ArrayPool<byte>.Shared.Return(rented);
        }
        catch (TimeoutException)
        {
            throw new IdleReaderException(patience);
        }
    }

    private Task SendAsync(ReadOnlyMemory<byte> piece)
    {
        var sending = output.WriteAsync(piece, gone);
        return sending.IsCompletedSuccessfully ? Task.CompletedTask : sending.AsTask().WaitAsync(patience, gone);
    }

    private async Task FollowAsync(Task before)
    {
        await before.ConfigureAwait(false);
        while (true)
        {
            Task more;
            lock (_lock)
            {
                more = _more!.Task;
                if (_read == _written && _whole) return;
            }
            if (_read == _written)
            {
                await more.WaitAsync(gone).ConfigureAwait(false);
                continue;
            }
            var piece = ArrayPool<byte>.Shared.Rent(4 * PieceBytes);
            var read = await RandomAccess.ReadAsync(_file!, piece.AsMemory(0, (int)Math.Min(Waiting, 4 * PieceBytes)), _read, gone).ConfigureAwait(false);
            _key?.Apply(piece.AsSpan(0, read), _read);
            await SendAsync(piece, read).ConfigureAwait(false);
            Interlocked.Add(ref _read, read);
        }
    }

    private async ValueTask<bool> KeepAsync(ReadOnlyMemory<byte> bytes)
    {
        if (Interlocked.Add(ref _filed, bytes.Length) > FileBudgetBytes)
        {
            Interlocked.Add(ref _filed, -bytes.Length);
            return false;
        }
        try
        {
            await RandomAccess.WriteAsync(_file!, _key?.Encrypted(bytes.Span, _written) ?? bytes, _written, gone).ConfigureAwait(false);
        }
        catch (IOException)
        {
            Interlocked.Add(ref _filed, -bytes.Length);
            return false;
        }
        TaskCompletionSource? more;
        lock (_lock)
        {
            Interlocked.Add(ref _written, bytes.Length);
            (more, _more) = (_more, NewSignal());
        }
        more?.TrySetResult();
        return true;
    }

    /// <summary>Opens the file; returns false if that is impossible, and then the answer waits for its client.</summary>
    private bool Open()
    {
        try
        {
            Directory.CreateDirectory(folder);
            _file = File.OpenHandle(
                Path.Combine(folder, Guid.NewGuid().ToString("N")), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None, FileOptions.DeleteOnClose | FileOptions.Asynchronous);
            (_more, _key) = (NewSignal(), Outsiders.KeyFor(folder));
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private async Task CloseAfterAsync(Task sending)
    {
        lock (_lock) _whole = true;
        _more?.TrySetResult();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Release();
    }

    private void Release()
    {
        if (Interlocked.Exchange(ref _file, null) is not { } file) return;
        Interlocked.Add(ref _filed, -_written);
        file.Dispose();
        lock (_lock) (_written, _read, _whole) = (0, 0, false);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
