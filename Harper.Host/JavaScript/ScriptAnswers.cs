using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Harper.Actors.Resources;
using Harper.Core.Rest;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript;

/// <summary>Turns what the code replied (<c>answers.js</c>) into the answer of a resource.</summary>
internal sealed class ScriptAnswers(IsolatePool pool, ScriptValues values)
{
    public ResourceAnswer Of(ScriptCall call, ScriptReply reply)
    {
        var headers = reply.Headers is null ? [] : reply.Headers.Split('\n').Chunk(2).Select(pair => (Name: pair[0], Value: pair[1])).ToArray();
        var answer = new ResourceAnswer(reply.Status) { Headers = headers, Tag = Header("etag") is null ? TagOf(call, reply) : null };
        return (reply.Form, reply.Body) switch
        {
            (ReplyForm.Value, string value) => answer with { Value = json => values.Write(value, json) },
            (ReplyForm.Elements, string first) => answer with { Stream = (json, cancellation) => StreamAsync(call, first, json, cancellation) },
            (_, string text) => answer with { Raw = new RawContent(Header("content-type") ?? "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text)) },
            (_, byte[] bytes) => answer with { Raw = new RawContent(Header("content-type") ?? "application/octet-stream", bytes) },
            _ => answer,
        };

        string? Header(string name) => Array.Find(headers, header => header.Name == name).Value;
    }

    /// <summary>The tag begins with the record's, so that it serves <c>If-Match</c>, and ends with a digest of what the code has made of the record.</summary>
    private static string? TagOf(ScriptCall call, ScriptReply reply)
    {
        if (call.RecordTag is not { } record || reply.Status != 200 || reply.Form == ReplyForm.Elements) return null;
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(reply.Body is string text ? MemoryMarshal.AsBytes(text.AsSpan()) : reply.Body as byte[], digest);
        return $"{record}{RequestConditions.FormMark}{Convert.ToHexStringLower(digest[..8])}";
    }

    /// <summary>Asks for further elements only when the last ones are sent, so that a long answer is never in memory as a whole.</summary>
    private async ValueTask StreamAsync(ScriptCall call, string first, Utf8JsonWriter json, CancellationToken cancellation)
    {
        try
        {
            json.WriteStartArray();
            for (var elements = first; elements is not null; elements = (await pool.RunAsync(call.Then("pull")).ConfigureAwait(false)).Body as string)
            {
                values.Write(elements, json);
                await json.FlushAsync(cancellation).ConfigureAwait(false);
            }
            json.WriteEndArray();
        }
        finally
        {
            call.Isolate!.Tell("close", call.Id);
        }
    }
}
