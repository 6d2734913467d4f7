using System.Buffers;
using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Prepared;

/// <summary>
/// A search or a SELECT that comes again with another value in one field. It runs as any other, with the role's checks of a session, but only to its first
/// pause and for a short answer. It changes nothing, so whatever is longer, or fails, is simply left to the long way.
/// </summary>
/// <param name="read">Null: the call is no read.</param>
internal sealed class PreparedQuery(OperationCall first, string gap, Func<OperationCall, OperationAnswer?> read) : PreparedOperation
{
    private const int MostAnswerBytes = 64 << 10;

    /// <summary>The body of the first call goes back to its pool.</summary>
    private readonly OperationCall _call = first with
    {
        Fields = new OperationFields(
            first.Fields.All.ToDictionary(field => field.Key, field => (ReadOnlyMemory<byte>)field.Value.ToArray(), StringComparer.Ordinal)),
    };

    /// <summary>After one call that needed the long way no other is tried, because each would run twice.</summary>
    private bool _isGivenUp;

    public override string ListField => gap;

    public override async ValueTask<bool> TryRunAsync(ReadOnlyMemory<byte> list, Utf8JsonWriter answer)
    {
        if (_isGivenUp || !Reads.AllowFastPath()) return false;
        _isGivenUp = true;
        using var paused = new CancellationTokenSource();
        using var body = new ShortBody();
        try
        {
            var fields = new Dictionary<string, ReadOnlyMemory<byte>>(_call.Fields.All, StringComparer.Ordinal) { [gap] = list };
            if (read(_call with { Fields = new OperationFields(fields) }) is not { Stream: { } stream }) return false;
            using var json = new Utf8JsonWriter(body, answer.Options);
            var writing = stream(json, paused.Token);
            if (!writing.IsCompleted) await paused.CancelAsync().ConfigureAwait(false);
            await writing.ConfigureAwait(false);
            if (paused.IsCancellationRequested) return false;
            await json.FlushAsync().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationError or OperationCanceledException)
        {
            return false;
        }

        answer.WriteRawValue(body.Written, skipInputValidation: true);
        _isGivenUp = false;
        return true;
    }

    /// <summary>Refuses to grow beyond a short answer.</summary>
    private sealed class ShortBody : IBufferWriter<byte>, IDisposable
    {
        private readonly byte[] _bytes = ArrayPool<byte>.Shared.Rent(MostAnswerBytes);
        private int _length;

        public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _length);

        public void Advance(int count) => _length += count;

        public Memory<byte> GetMemory(int sizeHint = 0) => Math.Max(sizeHint, 1) <= _bytes.Length - _length
            ? _bytes.AsMemory(_length) : throw new OperationError(413, "The answer is too long for the short way");

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public void Dispose() => ArrayPool<byte>.Shared.Return(_bytes);
    }
}
