using System.Buffers;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Harper.Client;

/// <summary>What a lost answer means for an operation.</summary>
internal enum Repetition
{
    /// <summary>It changes nothing, and may run any number of times.</summary>
    Read,

    /// <summary>It is sent under a name, by which the nodes run it once.</summary>
    Named,

    /// <summary>It is not sent again once it may have arrived.</summary>
    Never,
}

/// <param name="Silence">How long a node may take over the answer, or over each piece of it.</param>
internal sealed record HttpOperation(ReadOnlyMemory<byte> Body, Repetition Repetition, string Accept, TimeSpan Silence, string? After = null);

/// <summary>One operation on its way from node to node, until one has answered it or none is left.</summary>
internal sealed class HttpCall(
    HttpClient http, NodeList nodes, ClientSession session, Action<string> notify, HttpOperation operation, CancellationToken cancellation)
{
    private const int LongestRefusal = 16 * 1024, MostLateAttempts = 3;

    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(1);
    private static readonly string Prefix = Convert.ToHexString(RandomNumberGenerator.GetBytes(12));
    private static long _lastNumber;

    private List<(KnownNode Node, Exception Failure, Outcome Outcome, string Reason)>? _failed;
    private Repetition _repetition = operation.Repetition;
    private string? _token, _name;
    private bool _mayHaveRun;

    private enum Outcome
    {
        /// <summary>The node has done nothing with this attempt.</summary>
        Untouched,

        /// <summary>The node lacks what the session names.</summary>
        Behind,

        /// <summary>The node has not taken the time in the name.</summary>
        Late,

        /// <summary>The connection broke after the request had set out, or the node has not learned the outcome itself.</summary>
        Broken,
        Silent,
    }

    private bool IsRead => _repetition == Repetition.Read;

    public async Task<Stream> RunAsync()
    {
        _token = session.For(IsRead);
        var first = nodes.Current;
        if (await TryAsync(first).ConfigureAwait(false) is { } answer) return answer;
        foreach (var node in nodes.Beside(first))
            if (await TryAsync(node).ConfigureAwait(false) is { } other) return other;

        // Tables stay writable without the node that had the session's last changes.
        var behind = _failed!.FindAll(attempt => attempt.Outcome == Outcome.Behind);
        if (behind.Count == 0) throw Failure();
        if (!session.Lack(_token!, out var givesUp) && IsRead)
            throw new HarperException(503, $"No node that answers has all that this client has written or read. {Reasons()}");
        if (givesUp) TellOfGivingUp();
        _token = null;
        _failed.RemoveAll(behind.Contains);
        foreach (var attempt in behind)
            if (await TryAsync(attempt.Node).ConfigureAwait(false) is { } without) return without;
        throw Failure();
    }

    private void TellOfGivingUp()
    {
        try
        {
            // The log takes each text once, so the time tells one loss from the next.
            notify($"HARPER004: Since {DateTime.UtcNow:u} this client may miss what it has written or read before. "
                + $"No node that answers had all of it within SessionTimeout. {Reasons()}");
        }
        catch when (_mayHaveRun)
        {
            // The caller of a write that may have run must learn what became of it.
        }
    }

    /// <summary>Null: the next node is to be tried.</summary>
    private async Task<Stream?> TryAsync(KnownNode node)
    {
        for (var attempts = 1; ; attempts++)
        {
            if (await AttemptAsync(node).ConfigureAwait(false) is { } answer) return answer;
            var outcome = _failed![^1].Outcome;
            if (outcome == Outcome.Late && attempts <= MostLateAttempts)
            {
                // A node so busy that no attempt is in time still takes a write without a name.
                _failed.RemoveAt(_failed.Count - 1);
                if (attempts == MostLateAttempts && !_mayHaveRun) _repetition = Repetition.Never;
                continue;
            }

            // The node that lost an answer knows best what became of the write.
            var isRepeatedHere = outcome == Outcome.Broken && _repetition == Repetition.Named && !_failed.SkipLast(1).Any(attempt => attempt.Node == node);
            if (isRepeatedHere) continue;
            nodes.Leave(node);
            return _mayHaveRun && _repetition == Repetition.Never ? throw Failure() : null;
        }
    }

    private async Task<Stream?> AttemptAsync(KnownNode node)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(operation.Silence);
        var body = new WatchedBody(operation.Body);
        using var message = MessageFor(node, body);
        var sending = http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, silence.Token);
        var hangs = nodes.HasOthers && await HangsAsync(node, sending).ConfigureAwait(false);
        if (hangs) await silence.CancelAsync().ConfigureAwait(false);
        try
        {
            return await ReadAsync(node, await sending.ConfigureAwait(false), silence.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or OperationCanceledException)
        {
            // HttpClient does not wrap the error of a connection that is reset as soon as it is accepted.
            cancellation.ThrowIfCancellationRequested();
            node.IsDown = true;
            var reason = hangs ? "it is silent"
                : silence.IsCancellationRequested ? $"no answer within {operation.Silence.TotalSeconds:0} s" : failure.GetBaseException().Message;
            return Fail(node, failure, !body.HasSetOut ? Outcome.Untouched : silence.IsCancellationRequested ? Outcome.Silent : Outcome.Broken, reason);
        }
    }

    private HttpRequestMessage MessageFor(KnownNode node, WatchedBody body)
    {
        var isRepeat = _mayHaveRun && _repetition == Repetition.Named;
        var message = new HttpRequestMessage(HttpMethod.Post, isRepeat ? node.RepeatUrl : node.Url) { Content = body };
        body.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        message.Headers.TryAddWithoutValidation("Accept", operation.Accept);
        if (operation.After is { } after) message.Headers.Add("Last-Event-ID", after);
        if (_token is not null) message.Headers.TryAddWithoutValidation("X-Harper-Session", _token);
        if (_repetition != Repetition.Named) return message;
        if (!isRepeat) _name = string.Create(CultureInfo.InvariantCulture, $"{node.Now}-{Prefix}{Interlocked.Increment(ref _lastNumber):x}");
        message.Headers.TryAddWithoutValidation("X-Harper-Request", _name);
        return message;
    }

    private static async Task<bool> HangsAsync(KnownNode node, Task sending)
    {
        while (true)
        {
            await sending.WaitAsync(LongWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sending.IsCompleted) return false;
            var probe = node.IsSilentAsync();
            if (await Task.WhenAny(sending, probe).ConfigureAwait(false) == sending) return false;
            if (await probe.ConfigureAwait(false)) return true;
        }
    }

    private async Task<Stream?> ReadAsync(KnownNode node, HttpResponseMessage response, CancellationToken silence)
    {
        var (token, outcome) = (Header(response, "X-Harper-Session"), Header(response, "X-Harper-Outcome"));
        Stream answer = new HttpAnswer(await response.Content.ReadAsStreamAsync(CancellationToken.None).ConfigureAwait(false), node.Url, operation.Silence);
        if (token is not null && outcome != "behind") session.Take(_token, token);
        if (response.IsSuccessStatusCode)
        {
            if (_repetition == Repetition.Named) answer = await WholeAsync(answer, int.MaxValue, silence).ConfigureAwait(false);
            nodes.Answered(node, isOther: _failed is not null);
            if (token is not null) nodes.Learn(node);
            return answer;
        }

        var words = await WholeAsync(answer, LongestRefusal, silence).ConfigureAwait(false);
        var refusal = HarperException.Of((int)response.StatusCode, Encoding.UTF8.GetString(words.ToArray()));
        if (outcome == "unknown") throw new HarperException(HarperException.NoAnswer, $"The answer was lost. {refusal.Message}. {Reasons()}", refusal);
        if (outcome?.Split(' ') is ["late", var time] && long.TryParse(time, CultureInfo.InvariantCulture, out var now))
        {
            node.Now = now;
            return Fail(node, refusal, Outcome.Late, refusal.Message);
        }
        if (outcome == "undecided") return Fail(node, refusal, Outcome.Broken, refusal.Message);
        if (outcome == "behind" && _token is not null) return Fail(node, refusal, Outcome.Behind, refusal.Message);

        // Users belong to single nodes, so the next one may know a user that this one has refused. An older node refuses a repeat.
        if (outcome == "untouched" || refusal.Status == 401 || (refusal.IsTransient && IsRead) || (_mayHaveRun && token is null))
            return Fail(node, refusal, Outcome.Untouched, refusal.Message);

        // Without a token the refusal is that of a proxy or an older node, and the write may have run.
        if (refusal.IsTransient && token is null && _repetition == Repetition.Named) return Fail(node, refusal, Outcome.Silent, refusal.Message);
        if (refusal.IsTransient) nodes.Leave(node);
        else nodes.Answered(node, isOther: _failed is not null);
        throw refusal;
    }

    /// <summary>The answer of a write is read at once, so that one which breaks off can be asked for again.</summary>
    private static async Task<MemoryStream> WholeAsync(Stream answer, int most, CancellationToken silence)
    {
        var (whole, piece) = (new MemoryStream(), ArrayPool<byte>.Shared.Rent(4096));
        try
        {
            while (whole.Length < most && await answer.ReadAsync(piece, silence).ConfigureAwait(false) is > 0 and var length) whole.Write(piece, 0, length);
            whole.Position = 0;
            return whole;
        }
        catch (HarperException broken)
        {
            throw new HttpRequestException(broken.Message, broken);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(piece);
            await answer.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static string? Header(HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var value) ? value.ToString() : null;

    private Stream? Fail(KnownNode node, Exception failure, Outcome outcome, string reason)
    {
        _mayHaveRun |= !IsRead && outcome is Outcome.Broken or Outcome.Silent;
        (_failed ??= []).Add((node, failure, outcome, reason));
        return null;
    }

    private string Reasons() => string.Join("; ", (_failed ?? []).Select(attempt => $"{attempt.Node.Url}: {attempt.Reason.TrimEnd('.')}"));

    /// <summary>A node's own words say more than that others did not answer. A refused log-in counts only where all nodes agree on it.</summary>
    private HarperException Failure()
    {
        var failures = _failed!.ConvertAll(attempt => attempt.Failure);
        var refusals = failures.OfType<HarperException>().ToList();
        var refusal = refusals.FindLast(one => one.Status != 401) ?? (refusals.Count == failures.Count ? refusals[^1] : null);
        if (refusal is not null && (!_mayHaveRun || (refusal.IsTransient && refusals.Count == failures.Count && _failed[^1].Outcome == Outcome.Silent)))
            return refusal;
        var outcome = _mayHaveRun ? "The answer was lost, and the operation may have taken effect" : "No node answered";
        return new HarperException(HarperException.NoAnswer, $"{outcome}. {Reasons()}{(nodes.LeftOut is { } hint ? $". {hint}" : "")}", failures[^1]);
    }

    /// <summary>A request whose body was never asked for has not reached a node.</summary>
    private sealed class WatchedBody(ReadOnlyMemory<byte> bytes) : HttpContent
    {
        private volatile bool _hasSetOut;

        public bool HasSetOut => _hasSetOut;

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            _hasSetOut = true;
            return stream.WriteAsync(bytes, cancellationToken).AsTask();
        }

        protected override bool TryComputeLength(out long length)
        {
            length = bytes.Length;
            return true;
        }
    }
}
