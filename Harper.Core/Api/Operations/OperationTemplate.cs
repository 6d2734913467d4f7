using System.Text.Json;

namespace Harper.Core.Operations;

/// <summary>The body of an operation with a gap in the place of one list. A body that fits has the same fields, and another list.</summary>
public sealed class OperationTemplate
{
    /// <summary>The list lies one level deep in its body.</summary>
    private static readonly JsonReaderOptions InBody = new() { MaxDepth = OperationEnvelope.MaxDepth - 1 };

    private readonly byte[] _before;
    private readonly byte[] _after;

    /// <summary>False: the gap held a value of another kind, and takes any.</summary>
    private readonly bool _isList;

    private OperationTemplate(byte[] before, byte[] after, bool isList) => (_before, _after, _isList) = (before, after, isList);

    /// <param name="list">The value of a field, as <see cref="OperationFields.Raw"/> gives it.</param>
    /// <returns>Null: the list is no slice of this body, because the body was converted from another content type.</returns>
    public static OperationTemplate? Of(ReadOnlySpan<byte> body, ReadOnlySpan<byte> list) =>
        body.Overlaps(list, out var at) ? new OperationTemplate(body[..at].ToArray(), body[(at + list.Length)..].ToArray(), list[0] == '[') : null;

    /// <summary>False: the body differs outside of the gap, or the gap holds anything but one valid list.</summary>
    public bool Fits(ReadOnlyMemory<byte> body, out ReadOnlyMemory<byte> list)
    {
        list = default;
        if (body.Length <= _before.Length + _after.Length || !body.Span.StartsWith(_before) || !body.Span.EndsWith(_after)) return false;
        list = body[_before.Length..^_after.Length];
        return (_isList ? list.Span[0] == '[' : list.Span[0] > ' ') && IsOneValue(list.Span);
    }

    private static bool IsOneValue(ReadOnlySpan<byte> text)
    {
        try
        {
            BodyText.Check(text);
            var json = new Utf8JsonReader(text, InBody);
            return json.Read() && json.TrySkip() && json.BytesConsumed == text.Length;
        }
        catch (Exception invalid) when (invalid is JsonException or OperationError)
        {
            return false;
        }
    }
}
