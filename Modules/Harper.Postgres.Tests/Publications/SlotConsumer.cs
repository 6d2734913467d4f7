using Harper.Tests.Support;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace Harper.Tests.Postgres;

/// <summary>Reads a slot with Npgsql. The publication has the name of the slot.</summary>
internal sealed class SlotConsumer(string host, string slot, string user = "admin") : IAsyncDisposable
{
    private readonly CancellationTokenSource _ending = new(Wait.Deadline);
    private IAsyncEnumerator<PgOutputReplicationMessage>? _messages;

    public LogicalReplicationConnection Connection { get; } = new(
        $"Host={host};Port=5432;Database=data;Username={user};Password={SecuredNode.Password};Timeout=60;Gss Encryption Mode=Disable");

    /// <summary>The end of the last transaction. If set beforehand, the stream starts there.</summary>
    public NpgsqlLogSequenceNumber? End { get; set; }

    public static string Create(string slot) => $"SELECT lsn FROM pg_create_logical_replication_slot('{slot}', 'pgoutput')";

    /// <summary>The first transaction or error of a new connection.</summary>
    public static async Task<string> PeekAsync(string host, string slot, string user = "admin")
    {
        await using var consumer = new SlotConsumer(host, slot, user);
        return await consumer.NextAsync();
    }

    /// <summary>The same, once the previous consumer's session has released the slot. The node waits only a second for that.</summary>
    public static async Task<string> PeekWhenReleasedAsync(string host, string slot, NpgsqlLogSequenceNumber? start = null)
    {
        var answer = "";
        await Wait.UntilAsync(IsReleasedAsync, $"the slot {slot} is released", seen: () => answer);
        return answer;

        async Task<bool> IsReleasedAsync()
        {
            await using var consumer = new SlotConsumer(host, slot) { End = start };
            answer = await consumer.NextAsync();
            return !answer.StartsWith("error 55006", StringComparison.Ordinal);
        }
    }

    /// <summary>The changes of the next transaction, or the error.</summary>
    public async Task<string> NextAsync()
    {
        try
        {
            if (_messages is null) await Connection.Open(_ending.Token);
            var options = new PgOutputReplicationOptions(slot, PgOutputProtocolVersion.V1);
            _messages ??= Connection.StartReplication(new PgOutputReplicationSlot(slot), options, _ending.Token, End).GetAsyncEnumerator();
            List<string> changes = [];
            while (await _messages.MoveNextAsync() && _messages.Current is not CommitMessage)
                if (await TextOfAsync(_messages.Current) is { } change) changes.Add(change);
            End = ((CommitMessage)_messages.Current).TransactionEndLsn;
            return string.Join("; ", changes);
        }
        catch (PostgresException error)
        {
            return $"error {error.SqlState}: {error.MessageText}";
        }
    }

    public Task ConfirmAsync()
    {
        Connection.SetReplicationStatus(End!.Value);
        return Connection.SendStatusUpdate(_ending.Token);
    }

    public async ValueTask DisposeAsync()
    {
        // The node may have stopped.
        await Connection.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
    }

    private static async Task<string?> TextOfAsync(PgOutputReplicationMessage message) => message switch
    {
        InsertMessage insert => $"insert {insert.Relation.RelationName} {await TextOfAsync(insert.NewRow)}",
        FullUpdateMessage update => $"update {await TextOfAsync(update.OldRow)} to {await TextOfAsync(update.NewRow)}",
        IndexUpdateMessage update => $"update {await TextOfAsync(update.Key)} to {await TextOfAsync(update.NewRow)}",
        UpdateMessage update => $"update {await TextOfAsync(update.NewRow)}",
        KeyDeleteMessage delete => $"delete {await TextOfAsync(delete.Key)}",
        FullDeleteMessage delete => $"delete {await TextOfAsync(delete.OldRow)}",
        TruncateMessage truncate => $"truncate {string.Join(',', truncate.Relations.Select(relation => relation.RelationName))}",
        _ => null,
    };

    private static async Task<string> TextOfAsync(ReplicationTuple row)
    {
        List<string> values = [];
        await foreach (var value in row) values.Add(value.IsDBNull ? "null" : await value.Get<string>());
        return string.Join('|', values);
    }
}
