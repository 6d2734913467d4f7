using Harper.Core.Agreement;
using Harper.Core.Operations;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>The header by which a request asks to see everything that the cluster has decided before it.</summary>
internal static class CurrentRead
{
    public const string Header = "X-Harper-Read";

    public static bool IsAsked(IHeaderDictionary headers) => ModeOf(headers) == ReadMode.Current;

    /// <exception cref="OperationError">400: the header has another value, which must not pass for a current read.</exception>
    public static ReadMode ModeOf(IHeaderDictionary headers) => (string?)headers[Header] switch
    {
        null => ReadMode.Default,
        "local" => ReadMode.Local,
        "current" => ReadMode.Current,
        _ => throw OperationError.Bad($"{Header} must be 'current' or 'local'"),
    };
}
