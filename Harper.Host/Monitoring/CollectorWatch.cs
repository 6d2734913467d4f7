using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Monitoring;

/// <summary>Tells the operator when the collector takes nothing. The SDK drops what it cannot send without a word.</summary>
/// <param name="signal"><c>traces</c> or <c>metrics</c>.</param>
internal sealed class CollectorWatch(string signal, ILogger log) : DelegatingHandler(new SocketsHttpHandler { AllowAutoRedirect = false })
{
    public string Signal => signal;

    /// <summary>Why the last export failed; null: it did not.</summary>
    public string? Failure { get; private set; }

    /// <summary>The SDK calls this on a thread of its own.</summary>
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellation) => SendAsync(request, cancellation).GetAwaiter().GetResult();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        try
        {
            var answer = await base.SendAsync(request, cancellation).ConfigureAwait(false);
            if (answer.IsSuccessStatusCode) Failure = null;
            else Fail($"it answers {(int)answer.StatusCode}");
            return answer;
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or OperationCanceledException)
        {
            Fail(failure is OperationCanceledException ? "it does not answer in time" : failure.Message);
            throw;
        }
    }

    private void Fail(string reason)
    {
        var isNew = Failure is null;
        Failure = $"The collector of telemetry.endpoint takes no {signal}: {reason}";
        if (isNew) log.LogWarning("{Failure}", Failure);
    }
}
