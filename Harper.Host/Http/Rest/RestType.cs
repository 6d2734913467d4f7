using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Host.Http.ContentTypes;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http.Rest;

/// <summary>A content type in which resources are answered.</summary>
/// <param name="Ending">Added to the tag of a representation in this type, so that a cache never takes one type for another; empty for JSON.</param>
/// <param name="Form">Converts JSON to this type; null for JSON itself.</param>
internal sealed record RestType(string Name, string Ending, Func<IAnswerForm>? Form, bool IsExact = false)
{
    public static readonly RestType Json = new("application/json", "", null);

    public static readonly RestType Events = new("text/event-stream", ":events", null);

    private static readonly RestType Cbor = new("application/cbor", ":cbor", () => new CborAnswer(), IsExact: true);
    private static readonly RestType MessagePack = new("application/x-msgpack", ":msgpack", () => new MessagePackAnswer(asSequence: true), IsExact: true);
    public static readonly RestType Csv = new("text/csv", ":csv", () => new CsvAnswer(new CsvStyle(IsGuarded: true)));
    private static readonly RestType Ndjson = new("application/x-ndjson", ":ndjson", () => new NdjsonAnswer());

    private static readonly RestType WholeMessagePack = MessagePack with { Form = () => new MessagePackAnswer() };

    /// <summary>The same type for an answer whose outermost list must stay a list.</summary>
    public RestType OfOneValue => ReferenceEquals(this, MessagePack) ? WholeMessagePack : this;

    /// <summary>Every name by which clients may ask for a type. Answers have the first name of their type.</summary>
    private static readonly (MediaTypeHeaderValue Name, RestType Type)[] Known =
    [
        .. new[]
        {
            ("application/json", Json), ("application/cbor", Cbor), ("application/x-msgpack", MessagePack), ("application/msgpack", MessagePack),
            ("application/vnd.msgpack", MessagePack), ("text/csv", Csv), ("application/x-ndjson", Ndjson), ("application/ndjson", Ndjson), ("application/jsonl", Ndjson),
            ("text/event-stream", Events),
        }.Select(known => (MediaTypeHeaderValue.Parse(known.Item1), known.Item2)),
    ];

    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };
    private static readonly JsonWriterOptions Exact = new() { Encoder = ExactValue.Encoder, SkipValidation = true };

    public const string Supported =
        "application/json, application/cbor, application/x-msgpack, text/csv, application/x-ndjson, text/event-stream, application/problem+json (errors), */*";

    public JsonWriterOptions Options => IsExact ? Exact : Plain;

    /// <summary>The supported type that the client prefers, the first named among equals; null if there is none (RFC 9110, 12.5.1).</summary>
    public static RestType? Choose(StringValues accept)
    {
        if (accept.Count == 0 || accept.Count == 1 && accept[0] is null or "" or "*/*" or "application/json") return Json;
        if (!MediaTypeHeaderValue.TryParseList(accept!, out var wanted)) return null;
        foreach (var type in wanted.Preferred())
            foreach (var (name, answer) in Known)
                if (name.IsSubsetOf(type)) return answer;
        return null;
    }

    public static RestType Of(string name) => Array.Find(Known, known => known.Name.MediaType.Equals(name, StringComparison.OrdinalIgnoreCase)).Type ?? Json;

    /// <summary>Whether the client wants errors as problem details (RFC 9457), which it must name for that.</summary>
    public static bool WantsProblems(StringValues accept)
    {
        foreach (var header in accept)
            if (header?.Contains("application/problem+json", StringComparison.OrdinalIgnoreCase) == true) return true;
        return false;
    }
}
