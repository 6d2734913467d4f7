using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Harper.Actors.Operations;
using Harper.Actors.Postgres;
using Harper.Core.Postgres;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Simulation;

/// <param name="Rows">All values are lists of integers.</param>
/// <param name="State">The SQLSTATE of an error.</param>
/// <param name="Text">The command tag, or the message of the error.</param>
internal sealed record SqlAnswer(List<int[][]> Rows, string? State, string Text)
{
    public const string ConnectionLost = "08006";

    /// <summary>The number of rows in the command tag.</summary>
    public int Count => State is null && int.TryParse(Text.Split(' ')[^1], CultureInfo.InvariantCulture, out var count) ? count : 0;

    public override string ToString() =>
        $"{State} {Text} {string.Join(' ', Rows.Select(row => $"({string.Join(',', row.Select(value => string.Join(' ', value)))})"))}".Trim();
}

/// <summary>A client's connection to a real session, which is logged in. Messages reach the session at once, on the simulator's thread.</summary>
internal sealed class SimulatedConnection : IDuplexPipe, IDisposable
{
    public static readonly Caller Admin = new("admin", SuperUser: true);

    private readonly Pipe _requests = new(new PipeOptions(null, PipeScheduler.Inline, PipeScheduler.Inline, useSynchronizationContext: false));
    private readonly MemoryStream _replies = new();
    private readonly SqlEncoder _encoder = new();
    private readonly SimulatedCluster _cluster;
    private readonly SimulatedServer _server;
    private readonly PgChannel _channel;

    public SimulatedConnection(SimulatedCluster cluster, SimulatedServer server, int number)
    {
        var parts = server.Postgres.Parts;
        (_cluster, _server, Name, Output) = (cluster, server, $"{server.Node}#{number}", PipeWriter.Create(_replies));
        _channel = new PgChannel(this, parts.Limits, parts.Data.Memory) { MaxBytes = PgLimits.MessageBytes };
        cluster.Calls.Watch(ServeAsync(parts, number));
    }

    public string Name { get; }

    public bool IsIdle { get; set; }

    /// <summary>The session's <c>statement_timeout</c>.</summary>
    public int TimeoutMs { get; set; }

    public PipeReader Input => _requests.Reader;

    public PipeWriter Output { get; }

    private ReadOnlyMemory<byte> Replies => _replies.GetBuffer().AsMemory(0, (int)_replies.Length);

    private bool IsReady => Replies.Span is [.., (byte)'Z', 0, 0, 0, 5, _];

    public async Task<SqlAnswer> AskAsync(SqlStatement statement, SqlProtocol protocol = SqlProtocol.Simple)
    {
        _replies.SetLength(0);
        Send(_encoder.Encode(statement, protocol));
        await _cluster.Calls.WaitAsync(() => IsReady || _server.HasEnded, double.PositiveInfinity);
        return IsReady ? ReadAnswer() : new SqlAnswer([], SqlAnswer.ConnectionLost, "the node has stopped");
    }

    /// <summary>Ends the session, also within a transaction.</summary>
    public void Close() => Send(Message('X'));

    public void Dispose() => _channel.Dispose();

    private static int[] IntegersOf(ReadOnlyMemory<byte>? value) => Array.ConvertAll(
        Encoding.UTF8.GetString(value.GetValueOrDefault().Span).Split(' ', StringSplitOptions.RemoveEmptyEntries),
        text => int.Parse(text, CultureInfo.InvariantCulture));

    private async Task ServeAsync(PgParts parts, int process)
    {
        var settings = await new InitialSettings(parts).OfAsync(Admin, "admin", "data", process, default);
        var session = new PgSession(parts, () => new(Admin), Admin, settings, default) { Remote = new(IPAddress.Loopback, 0), Warn = _ => { } };
        await new PgConversation(_server.Postgres, _channel, session).RunAsync();
    }

    private void Send(byte[] messages)
    {
        if (_server.HasEnded) return;
        _requests.Writer.Write(messages);
        _cluster.Calls.Watch(_requests.Writer.FlushAsync().AsTask());
    }

    private SqlAnswer ReadAnswer()
    {
        var answer = new SqlAnswer([], null, "");
        for (var rest = Replies; !rest.IsEmpty;)
        {
            var end = 1 + BinaryPrimitives.ReadInt32BigEndian(rest.Span[1..]);
            var message = new PgMessage((char)rest.Span[0], rest[5..end]);
            rest = rest[end..];
            if (message.Kind == '1') _encoder.OnParsed();
            if (message.Kind == 'D') answer.Rows.Add(message.List(() => IntegersOf(message.Value())));
            if (message.Kind == 'C') answer = answer with { Text = message.Text() };
            if (message.Kind != 'E') continue;
            var fields = Encoding.UTF8.GetString(message.Rest.Span).TrimEnd('\0').Split('\0').ToDictionary(field => field[0], field => field[1..]);
            return new SqlAnswer([], fields['C'], fields['M']);
        }

        return answer;
    }
}
