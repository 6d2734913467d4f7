using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Agreement;
using Harper.Actors.Consensus;
using Harper.Core.Consensus;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Consensus;

/// <summary>Named locks, what a leader asks the voters, and the way out for an operator who has lost a majority.</summary>
internal sealed class ConsensusOperations(ConsensusFeature consensus, MemberPositions positions) : IOperationFamily
{
    private const int LongestText = 256;
    private const long UsualTtlMs = 30_000, LongestTtlMs = 86_400_000, LongestWaitMs = 60_000;

    public IEnumerable<OperationEntry> Entries =>
    [
        new("acquire_lock", OperationAccess.SuperUser, AcquireAsync) { Deadline = TimeSpan.FromSeconds(80) },
        new("renew_lock", OperationAccess.SuperUser, RenewAsync),
        new("release_lock", OperationAccess.SuperUser, ReleaseAsync),
        new("list_locks", OperationAccess.SuperUser, (_, stop) => ListAsync(stop)),
        new("reset_consensus", OperationAccess.SuperUser, ResetAsync),
        new(MemberPositions.Operation, OperationAccess.Node, (call, _) => new(new OperationAnswer(200, positions.Answer(
            new DatabaseName(call.Fields.Text("database") ?? throw OperationError.Bad("'database' is required")), call.Caller.Node,
            call.Fields.Text("table"))))),
    ];

    private static string? TextOf(OperationFields fields, string name) => !fields.Has(name) || fields.IsNull(name) ? null
        : fields.Text(name) is { Length: > 0 and <= LongestText } text ? text
        : throw OperationError.Bad($"'{name}' must be a text of 1 to {LongestText} characters");

    private static string NameOf(OperationFields fields) => TextOf(fields, "name") ?? throw OperationError.Bad("'name' is required");

    private static Guid TokenOf(OperationFields fields) =>
        Guid.TryParse(fields.Text("token"), out var token) ? token : throw OperationError.Bad("'token' must be the token that acquire_lock has answered");

    private static long? MillisecondsOf(OperationFields fields, string name, long least, long most) => !fields.Has(name) || fields.IsNull(name) ? null
        : fields.Number(name) is { } number && number >= least && number <= most ? (long)number
        : throw OperationError.Bad($"'{name}' must be a number of milliseconds from {least} to {most}");

    private static OperationAnswer Granted(HeldLock held) => new(200, json =>
    {
        json.WriteStartObject();
        json.WriteString("name", held.Name);
        json.WriteString("token", held.Token);
        json.WriteNumber("fence", held.Fence);
        json.WriteNumber("ttl", held.TtlMs);
        json.WriteEndObject();
    });

    private static void WriteHolder(Utf8JsonWriter json, HeldLock held)
    {
        json.WriteString("holder", held.Holder);
        json.WriteNumber("fence", held.Fence);
        json.WriteNumber("expires_in", Math.Max(0, held.LeftMs(0)));
    }

    private static OperationError NotHeld(string name) => new(409, $"The lock '{name}' is not held with this token: it has run out or was released");

    private async ValueTask<OperationAnswer> AcquireAsync(OperationCall call, CancellationToken stop)
    {
        var (fields, began) = (call.Fields, Stopwatch.GetTimestamp());
        var command = new LockCommand(
            LockVerb.Acquire, NameOf(fields), Guid.NewGuid(), TextOf(fields, "holder") ?? call.Caller.User ?? "",
            MillisecondsOf(fields, "ttl", 1, LongestTtlMs) ?? UsualTtlMs);
        var wait = MillisecondsOf(fields, "wait", 0, LongestWaitMs) ?? 0;
        for (var pause = 5; ; pause = Math.Min(pause * 2, 100))
        {
            var (isGranted, held) = await RunAsync(command, stop).ConfigureAwait(false);
            if (held is null)
                throw new OperationError(429, $"The cluster holds {LockTable.MaxLocks} locks already: release some, or give them a shorter 'ttl'");
            if (isGranted) return Granted(held);
            var left = wait - (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds;
            if (left <= 0) throw new OperationError(409, $"The lock '{held.Name}' is held") { Details = json => WriteHolder(json, held) };
            await Task.Delay((int)Math.Min(left, Random.Shared.Next(pause / 2, pause + 1)), stop).ConfigureAwait(false);
        }
    }

    private async ValueTask<OperationAnswer> RenewAsync(OperationCall call, CancellationToken stop)
    {
        var command = new LockCommand(LockVerb.Renew, NameOf(call.Fields), TokenOf(call.Fields), "", MillisecondsOf(call.Fields, "ttl", 1, LongestTtlMs) ?? 0);
        return await RunAsync(command, stop).ConfigureAwait(false) is (true, { } held) ? Granted(held) : throw NotHeld(command.Name);
    }

    private async ValueTask<OperationAnswer> ReleaseAsync(OperationCall call, CancellationToken stop)
    {
        var command = new LockCommand(LockVerb.Release, NameOf(call.Fields), TokenOf(call.Fields), "", 0);
        if (!(await RunAsync(command, stop).ConfigureAwait(false)).Done) throw NotHeld(command.Name);
        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            json.WriteBoolean("released", true);
            json.WriteEndObject();
        });
    }

    private async ValueTask<OperationAnswer> ListAsync(CancellationToken stop)
    {
        var locks = new Unpacker(await consensus.AskLeaderAsync(AgreedTopic.Locks, default, stop).ConfigureAwait(false)).List(LockMachine.ReadLock);
        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            json.WriteStartArray("locks");
            foreach (var held in locks.OrderBy(held => held.Name, StringComparer.Ordinal))
            {
                json.WriteStartObject();
                json.WriteString("name", held.Name);
                WriteHolder(json, held);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    private async ValueTask<OperationAnswer> ResetAsync(OperationCall call, CancellationToken stop)
    {
        if (!call.Fields.Flag("confirm"))
        {
            throw OperationError.Bad("reset_consensus forgets what only the lost voters or another group knew, and they must never decide again. "
                + "Remove lost nodes with remove_node, then send 'confirm': true");
        }

        await consensus.ResetAsync(stop).ConfigureAwait(false);
        return OperationAnswer.Message("This node has founded a new group of voters, which the other members join");
    }

    private async Task<LockOutcome> RunAsync(LockCommand command, CancellationToken stop) =>
        LockMachine.ReadOutcome(await consensus.AskLeaderAsync(AgreedTopic.Locks, command.Write(new Packer()).Packed, stop).ConfigureAwait(false));
}
