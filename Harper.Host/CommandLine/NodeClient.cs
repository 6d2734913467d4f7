using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Operations.BulkLoad;
using Harper.Actors.Platforms;
using Harper.Host.Components.Parts;
using Harper.Host.Configuration;

namespace Harper.Host.CommandLine;

/// <summary>Calls a running node, through the domain socket of its root folder or by a URL. A failure is one line that says what to do.</summary>
internal sealed class NodeClient : IDisposable
{
    private const int MostTries = 60;

    private readonly HttpClient _http;
    private readonly string _where, _who;

    /// <param name="where">Names the node when it cannot be reached.</param>
    /// <param name="who">Names it when it refuses.</param>
    private NodeClient(HttpClient http, string where, string who)
    {
        _http = http;
        _where = where;
        _who = who;
    }

    /// <param name="target">A URL, with or without user and password; null uses CLI_TARGET, or else the domain socket.</param>
    /// <exception cref="CommandFailure">The target is no URL, or there is no socket.</exception>
    public static NodeClient Connect(string? target) => Connect(CommandTarget.Of(target, Environment.GetEnvironmentVariable));

    public static NodeClient Connect(CommandTarget target)
    {
        var client = target.Url is { } url ? ToUrl(url, target) : ToSocket();
        if (target.Username is { Length: > 0 } user)
            client._http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{target.Password}")));
        return client;
    }

    public async Task<JsonElement> RunAsync(object operation, CancellationToken cancellation)
    {
        using var content = new StringContent(operation as string ?? JsonSerializer.Serialize(operation), Encoding.UTF8, "application/json");
        return await SendAsync(() => _http.PostAsync(new Uri("/", UriKind.Relative), content, cancellation), cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs an operation that may be repeated, and does that for a while if the node says that it is starting or busy.</summary>
    public async Task<JsonElement> RunWhenFreeAsync(object operation, CancellationToken cancellation)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return await RunAsync(operation, cancellation).ConfigureAwait(false);
            }
            catch (CommandFailure busy) when (busy.Status == 503 && tries < MostTries)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs an operation whose answer is a file.</summary>
    /// <param name="type">The content type to ask for.</param>
    /// <param name="received">Is told how many bytes have come, and of how many if that is known.</param>
    /// <returns>What the node says about the file.</returns>
    public async Task<string[]> DownloadAsync(object operation, Stream to, CancellationToken cancellation, string? type = null, Action<long,
        long?>? received = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("/", UriKind.Relative));
        request.Content = new StringContent(JsonSerializer.Serialize(operation), Encoding.UTF8, "application/json");
        if (type is not null) request.Headers.TryAddWithoutValidation("Accept", type);
        using var answer = await ReachAsync(() =>
            _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation), cancellation).ConfigureAwait(false);
        try
        {
            if (!answer.IsSuccessStatusCode) throw Refusal(answer, await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false));
            var counted = new CountedStream(to, count => received?.Invoke(count, answer.Content.Headers.ContentLength));
            await answer.Content.CopyToAsync(counted, cancellation).ConfigureAwait(false);
            return answer.Headers.NonValidated.TryGetValues(FileAnswer.NotesHeader, out var notes) ? Parse(notes.ToString()).Texts() : [];
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException)
        {
            throw new CommandFailure($"{_where} did not send all of it: {failure.InnerException?.Message ?? failure.Message}");
        }
    }

    public Task<JsonElement> GetAsync(string path, CancellationToken cancellation) =>
        SendAsync(() => _http.GetAsync(new Uri(path, UriKind.Relative), cancellation), cancellation);

    public void Dispose() => _http.Dispose();

    private async Task<JsonElement> SendAsync(Func<Task<HttpResponseMessage>> send, CancellationToken cancellation)
    {
        using var answer = await ReachAsync(send, cancellation).ConfigureAwait(false);
        var text = await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
        return answer.IsSuccessStatusCode ? Parse(text) : throw Refusal(answer, text);
    }

    private CommandFailure Refusal(HttpResponseMessage answer, string text)
    {
        var status = (int)answer.StatusCode;
        var body = answer.Content.Headers.ContentType?.MediaType == "text/csv" ? CsvRefusal.Read(text) : Parse(text);
        var reason = body.Member("error") is { ValueKind: not JsonValueKind.Undefined } error ? error.ToString() : text;
        if (body.Member("unauthorized_access") is { ValueKind: JsonValueKind.Array } lacking && lacking.GetArrayLength() > 0) reason += " " + lacking;
        if (body.Member("invalid_schema_items").Texts() is [_, ..] unknown) reason += " " + string.Join(". ", unknown);
        if (body.Member("sqlstate").Text() is { } state)
            reason = $"{reason} ({state}) {body.Member("detail").Text()}".TrimEnd() + $" {body.Member("hint").Text()}".TrimEnd();
        if (RoleProblems(body) is [_, ..] problems) reason += ": " + string.Join("; ", problems);
        if (status == 401 && _http.DefaultRequestHeaders.Authorization is null && reason == "Must login")
            reason += $". Give --username and --password, or set {CommandTarget.UserVariable} and {CommandTarget.PasswordVariable}";
        return new CommandFailure($"{_who} answered {status}: {reason}") { Status = status };
    }

    private static List<string> RoleProblems(JsonElement refusal)
    {
        List<string> problems = [.. refusal.Member("main_permissions").Texts()];
        if (refusal.Member("schema_permissions") is { ValueKind: JsonValueKind.Object } tables)
            problems.AddRange(tables.EnumerateObject().SelectMany(table => table.Value.Texts().Select(problem => $"{table.Name}: {problem}")));
        return problems;
    }

    private async Task<HttpResponseMessage> ReachAsync(Func<Task<HttpResponseMessage>> send, CancellationToken cancellation)
    {
        try
        {
            return await send().ConfigureAwait(false);
        }
        catch (TaskCanceledException failure) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandFailure($"{_where} cannot be reached: {failure.InnerException?.Message ?? failure.Message}");
        }
        catch (HttpRequestException failure) when (failure.GetBaseException() is CommandFailure rejection)
        {
            throw new CommandFailure($"{_where} cannot be reached: {rejection.Message}");
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException)
        {
            // The socket that a killed node left behind refuses connections. For one that was removed a moment ago, the runtime reports an address that cannot
            // be assigned.
            var reason = failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.AddressNotAvailable }
                ? "connection refused" : failure.InnerException?.Message ?? failure.Message;
            var hint = failure.InnerException is System.Security.Authentication.AuthenticationException
                ? " For a port without TLS, use http:// in the target; --insecure (rejectUnauthorized=false) skips certificate verification."
                    : " Is the node running?";
            throw new CommandFailure($"{_where} cannot be reached: {reason.TrimEnd('.')}.{hint}");
        }
    }

    /// <summary>Has no deadline, because some operations take long. The user can end the wait with Ctrl-C.</summary>
    private static HttpClient Patient(HttpMessageHandler handler, Uri address) => new(handler) { BaseAddress = address, Timeout = Timeout.InfiniteTimeSpan };

    private static JsonElement Parse(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = 256 });
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return JsonSerializer.SerializeToElement(text);
        }
    }

    private static NodeClient ToSocket()
    {
        var report = HarperConfigLoader.OfThisProcess([]).Load();
        if (report.Config is not { } config)
            throw new CommandFailure($"{report.ErrorMessage}; fix it (harper config check), or give --target http://user:password@host:9925");
        var path = config.OperationsApi.DomainSocket;
        if (path is null || !File.Exists(path))
            throw new CommandFailure($"no node runs on {config.RootPath} (no socket {path}); set ROOTPATH, or give --target http://user:password@host:9925");
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = (_, cancellation) => new(Platform.Current.ConnectLocalAsync(path, cancellation)),
        };
        return new NodeClient(Patient(handler, new Uri("http://localhost/")), $"the node at {path}", "the node");
    }

    private static NodeClient ToUrl(Uri url, CommandTarget target)
    {
        var address = new Uri($"{url.Scheme}://{url.Authority}");
        var handler = new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(10) };
#pragma warning disable CA5359 // It rejects by throwing, because false would lose the reason.
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, problems) =>
        {
            if (problems == SslPolicyErrors.None || !target.VerifiesTls) return true;
            throw new CommandFailure(RejectedCertificate.Explain(url.Host, certificate, chain, problems));
        };
#pragma warning restore CA5359
        return new NodeClient(Patient(handler, address), address.ToString(), address.ToString());
    }
}
