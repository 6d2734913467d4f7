using Harper.Core.Operations;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>The header by which a request asks to see everything that the cluster has decided before it.</summary>
internal static class CurrentRead
{
    public const string Header = "X-Harper-Read";

    /// <exception cref="OperationError">400: the header has another value, which must not pass for a current read.</exception>
    public static bool IsAsked(IHeaderDictionary headers) => (string?)headers[Header] switch
    {
        null or "local" => false,
        "current" => true,
        _ => throw OperationError.Bad($"{Header} must be 'current' or 'local'"),
    };
}
