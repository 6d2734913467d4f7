using System.Text;

namespace Harper.Host.Http;

/// <summary>Reads the headers of requests as UTF-8, and bytes that are not UTF-8 as Latin-1, in which browsers and Node send them.</summary>
internal sealed class HeaderEncoding : DecoderFallback
{
    public static readonly Encoding Instance = Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new HeaderEncoding());

    /// <summary>The longest beginning of a UTF-8 sequence that can turn out wrong.</summary>
    public override int MaxCharCount => 3;

    public override DecoderFallbackBuffer CreateFallbackBuffer() => new Latin1Letters();

    private sealed class Latin1Letters : DecoderFallbackBuffer
    {
        private byte[] _bytes = [];
        private int _next;

        public override int Remaining => _bytes.Length - _next;

        public override bool Fallback(byte[] bytesUnknown, int index)
        {
            (_bytes, _next) = (bytesUnknown, 0);
            return true;
        }

        public override char GetNextChar() => _next < _bytes.Length ? (char)_bytes[_next++] : '\0';

        public override bool MovePrevious()
        {
            if (_next == 0) return false;
            _next--;
            return true;
        }
    }
}
