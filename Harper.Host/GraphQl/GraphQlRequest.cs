using System.Globalization;
using System.Numerics;
using System.Text.Json;
using Harper.Core.Operations;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.GraphQl;

/// <summary>The parameters of a request to <c>/graphql</c>, from its body or its URL.</summary>
internal sealed record GraphQlRequest(string Query, string? OperationName, Dictionary<string, object?> Variables)
{
    public const int MaxBodyBytes = 1 << 20;

    /// <exception cref="OperationError">400: a parameter is malformed. 405, 413, 415: the request has the wrong method, size or type.</exception>
    public static async ValueTask<GraphQlRequest> ReadAsync(HttpRequest request, string spoolFolder)
    {
        try
        {
            if (HttpMethods.IsGet(request.Method)) return OfUrl(request.Query);
            if (!HttpMethods.IsPost(request.Method)) throw new OperationError(405, "Send GraphQL with POST or GET");
            if (!MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
                || !type.MediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase))
                throw new OperationError(415, "Send GraphQL as application/json: an object with 'query', and perhaps 'variables' and 'operationName'");
            using var body = await Http.RequestBody.ReadAsync(request, MaxBodyBytes, spoolFolder, request.HttpContext.RequestAborted).ConfigureAwait(false);
            var root = JsonElement.Parse(body.Bytes.Span);
            if (root.ValueKind != JsonValueKind.Object) throw OperationError.Bad("The body must be one object with 'query'; batches are not served");
            return Of(name => root.TryGetProperty(name, out var value) ? ValueOf(value) : null);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw OperationError.Bad($"The request holds no valid JSON: {error.Message}");
        }
    }

    private static GraphQlRequest OfUrl(IQueryCollection url) => Of(name => (string?)url[name] is not { Length: > 0 } text ? null
        : name is "variables" or "extensions" ? ValueOf(JsonElement.Parse(text)) : text);

    private static GraphQlRequest Of(Func<string, object?> find)
    {
        Member<Dictionary<string, object?>>("extensions", "an object");
        return new GraphQlRequest(
            Member<string>("query", "a text") ?? throw OperationError.Bad("'query' is required; persisted queries are not served"),
            Member<string>("operationName", "a text") is { Length: > 0 } name ? name : null,
            Member<Dictionary<string, object?>>("variables", "an object") ?? []);

        T? Member<T>(string member, string kind)
            where T : class => find(member) is not { } value ? null : value as T ?? throw OperationError.Bad($"'{member}' must be {kind}");
    }

    private static object? ValueOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().GroupBy(member => member.Name).ToDictionary(same => same.Key, same => ValueOf(same.Last().Value)),
        JsonValueKind.Array => json.EnumerateArray().Select(ValueOf).ToList(),
        JsonValueKind.String => json.GetString(),
        JsonValueKind.Number => json.TryGetInt32(out var small) ? small : json.TryGetInt64(out var large) ? (object)large
            : !json.TryGetDouble(out var number) || !double.IsFinite(number) ? throw OperationError.Bad("A number of the request is too large")
            : BigInteger.TryParse(json.GetRawText(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole) ? (object)whole : number,
        JsonValueKind.True or JsonValueKind.False => json.GetBoolean(),
        _ => null,
    };
}
