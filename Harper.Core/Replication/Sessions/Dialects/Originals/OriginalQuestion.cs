using System.Text.Json;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>An operation by which a receiving session asks an original about itself. All are asked on the same socket, so each has an id of its own.</summary>
internal sealed class OriginalQuestion
{
    public static readonly OriginalQuestion Time = new(1, """{"operation":"system_information","attributes":["time"]}"""u8);
    public static readonly OriginalQuestion Status = new(2, """{"operation":"cluster_status"}"""u8);
    public static readonly OriginalQuestion Registration = new(3, """{"operation":"registration_info"}"""u8);

    private readonly long _id;
    private readonly byte[] _json;

    private OriginalQuestion(long id, ReadOnlySpan<byte> json) => (_id, _json) = (id, json.ToArray());

    public void Ask(ReceivingSteps step) => step.Send(new ControlFrame.OperationRequest(_id, _json));

    public bool IsAnsweredBy(ControlFrame.OperationResponse answer) => answer.RequestId == _id;

    /// <summary>What <paramref name="read"/> finds in an answer. The default when the answer is an error or no JSON object.</summary>
    public static T? Read<T>(ControlFrame.OperationResponse answer, Func<JsonElement, T> read)
    {
        if (answer.Error is not null) return default;
        try
        {
            using var document = JsonDocument.Parse(answer.Json);
            return document.RootElement.ValueKind == JsonValueKind.Object ? read(document.RootElement) : default;
        }
        catch (JsonException)
        {
            return default;
        }
    }
}
