using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Commit;
using Harper.Core.Devices;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Time;

namespace Harper.Actors.Devices;

/// <summary>What nodes ask each other about the round of a device (ADR 37).</summary>
internal sealed class RoundHolders(OtherNodes others, MembershipView view, DataAccess data, ResourceDirectory resources, IClock clock) : IOperationFamily
{
    private const string Operation = "device_round";

    /// <summary>The rounds that this node is trying to commit, each with the holder that it was when it began.</summary>
    private readonly List<(string Device, DatabaseName Database, string Holder)> _running = [];

    public IEnumerable<OperationEntry> Entries => [new(Operation, OperationAccess.Node, TellAsync)];

    public NodeName Self => others.Self;

    /// <summary>How long a round waits for another node. The model shortens it while it holds up the network.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(3);

    public static OperationError Later(string reason) => new(503, $"{reason}, so the writes of this device wait") { RetryAfterSeconds = 1 };

    /// <summary>Null: this node has no such database.</summary>
    public DeviceTable? TableOf(DatabaseName name, string device) =>
        !others.Ready.IsCompleted ? throw Later($"{Self} is starting")
        : data.Databases.Find(name) is { } database ? new DeviceTable(database, Self, device)
        : data.Databases.WhyClosed(name) is null ? null : throw Later($"{Self} cannot use its database now");

    /// <summary>Runs a round or passes it on. Until that ends, nobody hears that the holder is gone.</summary>
    /// <returns>Null: this node has refused the round, or has ceased to be its holder.</returns>
    public async Task<T?> HoldAsync<T>(DeviceTable table, string device, RoundState round, Func<Task<T?>> run)
        where T : class
    {
        var running = (device, table.Database.Name, round.Holder);
        lock (_running) _running.Add(running);
        try
        {
            return !table.HasRefused(round) && table.Holder == round.Holder ? await run().ConfigureAwait(false) : null;
        }
        finally
        {
            lock (_running) _running.Remove(running);
        }
    }

    /// <summary>Ends a round of this holder without a row, so that no copy of its request runs after the user has got more rights.</summary>
    /// <returns>False: such a copy has come first, and has left a row.</returns>
    public bool TryRefuse(DeviceTable table, string device, RoundState round)
    {
        lock (_running)
        {
            if (_running.Exists(one => one.Device == device && one.Database == table.Database.Name))
                throw Later($"{Self} is still working on an earlier request");
            if (table.Read(round).OwnTag is not null) return false;
            HolderStart.Of(table.Database).NoteRefused(device, round);
            return true;
        }
    }

    /// <summary>For the paths that this node lacks and another member has or may have: why their writes must wait, and not be refused.</summary>
    public async Task<Dictionary<string, OperationError>> DoubtsAsync(IEnumerable<string> paths, CancellationToken cancellation)
    {
        string[] lacking = [.. paths.Where(path => !resources.All.ContainsKey(path)).Distinct()];
        Dictionary<string, OperationError> doubts = [];
        if (lacking.Length == 0) return doubts;
        foreach (var (exported, reason) in await Task.WhenAll(others.Deciding.Select(ExportedAsync)).ConfigureAwait(false))
            foreach (var path in exported) doubts.TryAdd(path, Later($"{Self} lacks /{path}, {reason}"));
        return doubts;

        async Task<(string[], string)> ExportedAsync(NodeName peer)
        {
            try
            {
                var told = await others.CallAsync(peer, new { operation = Operation, paths = lacking }, Patience, cancellation).ConfigureAwait(false);
                return (told.Deserialize<Exported>(OtherNodes.Json)!.Paths, $"which {peer} has");
            }
            catch (PeerCallException)
            {
                return (lacking, $"and {peer} cannot be asked for it");
            }
        }
    }

    /// <summary>Lets a round wait until its writes would win over all that its device has seen. The device's word moves no clock.</summary>
    public void RequireTime(IDatabaseHandle database, DeviceRequest.Round round)
    {
        if (round.FollowsLaterThan(Math.Max(clock.NowMs, database.Engine.Positions.Head), EngineSettings.Default.MaxClockAheadMs))
            throw Later($"The clock of {Self} is behind a change that the device has seen");
    }

    /// <summary>Asks the holder of an open round to pass it on, and gives the state that follows.</summary>
    /// <param name="heir">This node as a holder; null: it cannot hold the round, and only asks.</param>
    /// <exception cref="OperationError">503: a node that may have run the round does not answer.</exception>
    public async Task<RoundState> ClaimAsync(DatabaseName database, string device, RoundState known, string? heir, CancellationToken cancellation)
    {
        var (question, holder) = (new Question(Operation, database.Value, device, known, heir), known.Node());
        if (holder == Self) RequireHolder(TableOf(database, device), device);
        var isMember = holder == Self || others.All.Contains(holder);
        if (isMember && holder != Self)
        {
            var told = await AskAsync(holder, question, cancellation).ConfigureAwait(false);
            if (told.State != known) return told.State;
            if (told.Holder == known.Holder) throw Later($"{Self} cannot take over from {holder}");
        }

        // The holder is gone for good, so only what it has given the others can ever count.
        var all = await Task.WhenAll(others.Deciding.Select(peer => AskAsync(peer, question, cancellation))).ConfigureAwait(false);
        var latest = all.Aggregate(known, (state, told) => state.IsOf(known) ? state.Or(told.State) : state);
        if (!isMember && latest == known && Array.Exists(all, told => told.KnowsHolder)) throw Later($"{Self} has not heard of {holder} yet");

        // The rows may have come here while the others were asked.
        latest = TableOf(database, device) is { } table && latest == known ? table.Read(known).State : latest;
        return latest == known ? known with { Taken = 0 } : latest;
    }

    /// <summary>Waits briefly for what a device has seen or written elsewhere.</summary>
    /// <returns>A member whose changes are still missing; null: there is none.</returns>
    public async Task<NodeName?> AwaitAsync(IDatabaseHandle database, string device, DeviceRequest.Round round, CancellationToken cancellation)
    {
        var wanted = round.After.Where(seen => Lacks(seen) && Sends(seen.Origin)).DistinctBy(seen => seen.Origin).ToList();
        var coming = wanted.FindAll(seen => others.ConnectionWith(seen.Origin) is not null);
        await database.WaitUntilAsync(() => !coming.Exists(Lacks), Patience, cancellation).ConfigureAwait(false);
        foreach (var seen in wanted.Where(Lacks))
            if (!coming.Contains(seen) || !await IsLostAsync(seen).ConfigureAwait(false)) return seen.Origin;
        return null;

        bool Lacks(Stamp seen) => database.VersionOf(seen.Origin) < seen.Version;

        bool Sends(NodeName origin) => view.Current.Plan.Find(origin) is { Record: not null } peer && !others.IsOriginal(origin)
            && (peer.IsFar || peer.Links.GetValueOrDefault(database.Name) is { Receives.IsNone: false });

        // A node that was restored or replaced will never send what it has lost.
        async Task<bool> IsLostAsync(Stamp seen)
        {
            try
            {
                var question = new Question(Operation, database.Name.Value, device, round.Beginning, null);
                return (await AskAsync(seen.Origin, question, cancellation).ConfigureAwait(false)).LastVersion < seen.Version;
            }
            catch (OperationError)
            {
                return false;
            }
        }
    }

    /// <summary>Stores a state in this node's row, together with the session's other writes.</summary>
    /// <returns>The state with the version of its transaction.</returns>
    public static async Task<RoundState> CommitAsync(DataSession session, DeviceTable table, DeviceRows read, RoundState state, CancellationToken cancellation)
    {
        await table.WriteAsync(session, read, state).ConfigureAwait(false);
        var outcomes = await session.CommitAsync(default, cancellation).ConfigureAwait(false);
        return state with { Version = outcomes[table.Database.Name].Result.Stamp.Version };
    }

    /// <summary>A round may have ended here without the confirmations that are due by default. Its repeat must then wait for them too.</summary>
    public async Task ConfirmAsync(Caller caller, DeviceTable table, RoundState state, CancellationToken cancellation)
    {
        if (data.Writes.Pipeline.Confirmations.ByDefault == 0 || state.Taken is not > 0 || state.Node() != Self) return;

        // A node that has lost its row would make it anew by the repeat, without the records of the round.
        if (table.Read(state).OwnTag is null) return;
        using var session = data.Open(caller);
        await table.RepeatAsync(session, state).ConfigureAwait(false);
        await session.CommitAsync(default, cancellation).ConfigureAwait(false);
    }

    /// <summary>A row that came from the holder proves one copy of the round. Only the holder can wait for more.</summary>
    public async Task ConfirmAtHolderAsync(DatabaseName database, string device, RoundState state, CancellationToken cancellation)
    {
        if (data.Writes.Pipeline.Confirmations.ByDefault > 1 && state.Taken > 0 && state.Node() != Self && others.All.Contains(state.Node()))
            await AskAsync(state.Node(), new Question(Operation, database.Value, device, state, null), cancellation).ConfigureAwait(false);
    }

    /// <summary>This node as a holder; null: it lacks the database.</summary>
    /// <exception cref="OperationError">503: the round of the device still runs under a former holder, so rows that are read now may lack its end.</exception>
    private string? RequireHolder(DeviceTable? table, string device)
    {
        if (table?.Holder is not { } holder) return null;
        lock (_running)
        {
            return _running.Exists(one => one.Device == device && one.Database == table.Database.Name && one.Holder != holder)
                ? throw Later($"{Self} is still working on an earlier request") : holder;
        }
    }

    private OperationAnswer TellExported(JsonElement paths)
    {
        if (!others.Ready.IsCompleted || data.Databases.Closed.Any()) throw Later($"{Self} cannot use all of its databases now");
        var exported = new Exported([.. paths.EnumerateArray().Select(path => path.ToString()).Where(resources.All.ContainsKey)]);
        return OperationAnswer.Json(JsonSerializer.SerializeToElement(exported, OtherNodes.Json));
    }

    private async Task<Told> AskAsync(NodeName peer, Question question, CancellationToken cancellation)
    {
        try
        {
            return (await others.CallAsync(peer, question, Patience, cancellation).ConfigureAwait(false)).Deserialize<Told>(OtherNodes.Json)!;
        }
        catch (PeerCallException failure)
        {
            throw Later($"{peer} may have taken some already, and cannot be asked ({failure.Message.TrimEnd('.')})");
        }
    }

    private async ValueTask<OperationAnswer> TellAsync(OperationCall call, CancellationToken cancellation)
    {
        if (call.Body.TryGetProperty("paths", out var paths) && paths.ValueKind == JsonValueKind.Array) return TellExported(paths);
        var (name, device, known, heir) = QuestionOf(call);
        var table = TableOf(name, device);
        var holder = RequireHolder(table, device);
        var rows = table?.Read(known) ?? new DeviceRows(known, null);
        var state = rows.State;
        if (table is not null && state.IsOf(known))
        {
            await ConfirmAsync(call.Caller, table, state, cancellation).ConfigureAwait(false);
            if (heir is not null && state.Taken is null && state.Holder == table.Holder)
            {
                using var session = data.Open(call.Caller);
                var passed = state.PassedTo(heir);
                var passing = HoldAsync<RoundState>(
                    table, device, state, async () => await CommitAsync(session, table, rows, passed, cancellation).ConfigureAwait(false));
                state = await passing.ConfigureAwait(false) ?? state;
            }
        }

        var told = new Told(state, holder, known.Node() == Self || others.All.Contains(known.Node()), table?.Database.VersionOf(Self) ?? 0);
        return OperationAnswer.Json(JsonSerializer.SerializeToElement(told, OtherNodes.Json));
    }

    private static (DatabaseName Database, string Device, RoundState Known, string? Heir) QuestionOf(OperationCall call)
    {
        Question? asked;
        try
        {
            asked = call.Body.Deserialize<Question>(OtherNodes.Json);
        }
        catch (JsonException)
        {
            asked = null;
        }

        return asked is { Database: { } name, Device: not null, State: { Tag: not null, Holder: not null } } && !new DatabaseName(name).IsForSuperUsers
            ? (new DatabaseName(name), asked.Device, asked.State, asked.Heir)
            : throw OperationError.Bad("'database', 'device' and 'state' must name the round of a device");
    }

    private sealed record Exported(string[] Paths);

    private sealed record Question(string Operation, string Database, string Device, RoundState State, string? Heir);

    /// <param name="Holder">The node that answers, as a holder; null: it lacks the database.</param>
    /// <param name="KnowsHolder">The holder of the question is a member, as far as that node knows.</param>
    /// <param name="LastVersion">That of the node's own last write.</param>
    private sealed record Told(RoundState State, string? Holder, bool KnowsHolder, double LastVersion);
}
