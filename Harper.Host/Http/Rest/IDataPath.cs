using Harper.Actors.Data;
using Harper.Actors.Resources;

namespace Harper.Host.Http.Rest;

/// <summary>A path of the data port that a module answers in place of REST.</summary>
internal interface IDataPath
{
    bool Serves(ReadOnlySpan<char> path);

    /// <param name="requestOf">Makes the request with which the resources are asked, for a session of the caller.</param>
    ValueTask AnswerAsync(HttpContext context, long started, Func<DataSession, ResourceRequest> requestOf);
}
