using System.Buffers;

namespace Harper.Host.Http.ContentTypes;

/// <summary>
/// Writes an answer in a content type other than JSON. It gets the answer as JSON, which may hold <see cref="Harper.Core.Json.ExactValue"/>. An array comes
/// element by element, so that a long answer is never in memory as a whole; any other answer is a single element.
/// </summary>
internal interface IAnswerForm
{
    void BeginArray(IBufferWriter<byte> output);

    void Element(ReadOnlySpan<byte> json, IBufferWriter<byte> output);

    void EndArray(IBufferWriter<byte> output);

    /// <summary>Writes what could not be written before the end was known.</summary>
    void Finish(IBufferWriter<byte> output);

    /// <summary>Called after <see cref="Finish"/> until it returns false: writes the next piece of what was held back.</summary>
    bool WriteMore(IBufferWriter<byte> output) => false;
}
