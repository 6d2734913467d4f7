using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Harper.Actors.Agreement;
using Harper.Actors.Cluster;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Cluster;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Values;
using Harper.Host.Components.History;
using Harper.Host.Components.Packages;
using Harper.Host.Components.Parts;
using Harper.Host.Restarts;

namespace Harper.Host.Components.Operations;

/// <summary><c>deploy_component</c> and <c>drop_component</c> (R-MGT-01). Other nodes get a change only after it has worked here.</summary>
/// <param name="stage">Makes a place for the files of a deployment, given how long each program may take.</param>
internal sealed class DeployOperations(
    Deployments deployments, ComponentStore store, Func<TimeSpan, StagedPackage> stage, PeerTrust trust, OtherNodes others, IDatabaseDirectory databases, RollingRestart rolls,
    DeploymentHistory history, MissedChanges missed, ComponentTables tables, ReadLeaseOptIn leases) : IOperationFamily
{
    private const int UsualInstallMs = 300_000;

    /// <summary>Enough for a peer to install and to load.</summary>
    public static readonly TimeSpan PeerDeadline = TimeSpan.FromMinutes(7);

    private enum Restart { None, AtOnce, Rolling }

    public IEnumerable<OperationEntry> Entries =>
    [
        ComponentCalls.Entry("deploy_component", OperationAccess.Node, DeployAsync) with { Deadline = TimeSpan.FromHours(1), Aliases = ["deploy_custom_function_project"] },
        ComponentCalls.Entry("drop_component", OperationAccess.Node, DropAsync) with { Deadline = PeerDeadline * 2, Aliases = ["drop_custom_function_project"] },
    ];

    private async Task<object> DeployAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var needsAll = check.Flag("ignore_replication_errors") == false;
        var leasedBefore = leases.LeasedTables();
        string name;
        Answer answer;
        try
        {
            var address = check.Optional("package") is { Length: > 0 } written ? PackageAddress.Parse(written) : null;
            name = check.Project(address?.Name);
            answer = await DeployAndRecordAsync(call, check, name, address, cancellation).ConfigureAwait(false);
        }
        catch (OperationError refusal) when (refusal is { Status: 400 or 403 or 413, IsTransient: false } && FailsAtV5(call))
        {
            return new Answer($"Nothing was done here: {refusal.Message}") { Skipped = true };
        }

        if (call.Caller.Node is null) answer = await ConfirmLeasesAsync(name, answer, leasedBefore, cancellation).ConfigureAwait(false);
        string[] failed = [.. (answer.Replicated ?? []).Where(peer => $"{peer["status"]}" == DeploymentRecord.Failed).Select(peer => $"{peer["node"]} ({peer["reason"]})")];
        return needsAll && failed is not []
            ? throw new OperationError(500, $"Deployment {answer.DeploymentId} runs on this node, but not on {string.Join(", ", failed)}. Deploy again when that is mended")
            : answer;
    }

    /// <summary>
    /// v5 fails a deployment as a whole when one node answers with an error, although it runs on the others by then. That helps where a second try would, but
    /// not for a version that this node will never take.
    /// </summary>
    private static bool FailsAtV5(OperationCall call) => call.Caller.Node is not null && call.Fields.Has("_deploymentId") && !call.Fields.Flag("ignore_replication_errors");

    private async Task<Answer> ConfirmLeasesAsync(string name, Answer answer, List<(DatabaseName, TableName)> leasedBefore, CancellationToken cancellation)
    {
        var declared = tables.Running.Where(one => one.Component == name).Select(one => (one.Table.Database, one.Table.Spec.Name));
        var warnings = await leases.ConfirmDeploymentAsync(declared, leasedBefore, cancellation).ConfigureAwait(false);
        return warnings is [] ? answer : answer with { Warnings = [.. answer.Warnings ?? [], .. warnings] };
    }

    private async Task<Answer> DeployAndRecordAsync(
        OperationCall call, FieldCheck check, string name, PackageAddress? address, CancellationToken cancellation)
    {
        var (restart, command, timeout) = (RestartOf(check), check.Optional("install_command"), check.Count("install_timeout", 1));
        check.Throw();
        var change = ChangeOf(name, call);
        var payload = PayloadOf(call.Fields);
        if (payload is not null && address is not null) throw OperationError.Bad("Both payload and package cannot be provided");

        var trail = history.Begin(RecordOf(call, name, restart));
        try
        {
            if (change.IsFromPeer) payload ??= await AskSenderAsync(new NodeName(call.Caller.Node!), name, address is not null, cancellation).ConfigureAwait(false);
            using var package = stage(TimeSpan.FromMilliseconds(timeout ?? UsualInstallMs));
            if (payload is not null) package.Unpack(new MemoryStream(payload));
            else await package.FetchAsync(address ?? throw OperationError.Bad("Either payload or package must be provided"), cancellation).ConfigureAwait(false);

            trail.Loading(payload);
            if (await deployments.DeployAsync(change, package, command, change.Given is null ? null : ComesByReplication, cancellation).ConfigureAwait(false) is not { } deployed)
            {
                trail.Failed(Overtaken(name).Message);
                return Overtaken(name);
            }

            if (call.IsForAll()) trail.Replicating();
            var answer = new Answer($"Successfully deployed: {name}") { DeploymentId = trail.Id, Version = deployed.State.Version, Warnings = deployed.Warnings is [] ? null : deployed.Warnings };
            var forwarded = ForwardedChange.Of(name, deployed.State, deployed.Archive) with { InstallTimeout = timeout, RecordedAs = trail.Id };
            answer = await PassOnAsync(call, answer, forwarded, restart, cancellation).ConfigureAwait(false);
            trail.Succeeded(answer.Version, answer.Replicated ?? []);
            return WithoutSuccess(answer, "Deployed", name);
        }
        catch (Exception failure)
        {
            deployments.NoteFailure(change, failure);
            trail.Failed(failure.Message);
            throw;
        }

        bool ComesByReplication(RecordFile file) =>
            others.Receives(new NodeName(call.Caller.Node!), file.Database, file.Table) && databases.Find(file.Database)?.Engine.Catalog.Find(file.Table) is { Replicate: not false };
    }

    private async Task<object> DropAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var (name, file, restart) = (check.Project(), check.Optional("file"), RestartOf(check));
        check.Throw();
        var change = ChangeOf(name, call);
        if (file is null)
        {
            var done = call.Fields.Text("operation") == "drop_custom_function_project" ? "deleted project" : "dropped";
            return await deployments.DropAsync(change with { Given = change.Given is { } given ? given with { Version = null } : null }, cancellation).ConfigureAwait(false) is { } state
                ? WithoutSuccess(
                    await PassOnAsync(call, new Answer($"Successfully {done}: {name}"), ForwardedChange.Of(name, state, null), restart, cancellation)
                        .ConfigureAwait(false),
                    "Dropped", name)
                : Overtaken(name);
        }
        var path = store.PathOf(name, file);
        await deployments.EditAsync(name, change.IsFromPeer, () => FileTree.Delete(path), cancellation).ConfigureAwait(false);
        var failures = restart == Restart.AtOnce ? await deployments.ReloadAsync(cancellation).ConfigureAwait(false) : [];
        var answer = new Answer($"Successfully dropped: {name}/{file}") { Warnings = failures is [] ? null : failures };
        return await PassOnAsync(call, answer, new ForwardedChange(call.Operation, name) { File = file }, restart, cancellation).ConfigureAwait(false);
    }

    private async Task<Answer> PassOnAsync(OperationCall call, Answer answer, ForwardedChange change, Restart restart, CancellationToken cancellation)
    {
        var deadline = PeerDeadline + TimeSpan.FromMilliseconds(change.InstallTimeout ?? 0);
        if (call.IsForAll()) answer = answer with { Replicated = await others.CallAllAsync(change with { Restart = restart == Restart.AtOnce }, deadline, cancellation).ConfigureAwait(false) };
        foreach (var result in answer.Replicated ?? [])
        {
            var subject = change.File is null ? ComponentOffers.SubjectOf(change.Project) : $"drop_component of '{change.Project}/{change.File}'";
            missed.Note(new NodeName($"{result["node"]}"), subject, NodeFailure.ReasonIn(JsonSerializer.SerializeToElement(result)));
        }
        if (restart == Restart.Rolling)
        {
            // Nodes of this system run a whole change already. Only originals need a restart for it.
            var nodes = (call.IsForAll() ? others.All : []).Append(others.Self).Where(node => change.File is not null || others.IsOriginal(node));
            answer = answer with { RestartJobId = await rolls.QueueAsync([.. nodes], call.Caller.User).ConfigureAwait(false) };
        }
        return restart == Restart.None ? answer : answer with { Message = answer.Message + ", restarting HarperDB" };
    }

    /// <summary>
    /// Originals forward the address of a package, and v5 only the id of a row that never comes here. The sender has the files by then. If they are too many
    /// with all that it has installed, this node installs that by itself.
    /// </summary>
    private async Task<byte[]> AskSenderAsync(NodeName sender, string project, bool skipNodeModules, CancellationToken cancellation)
    {
        try
        {
            var request = new { operation = "package_component", project, skipNodeModules, skipSymlinks = true };
            var answer = await others.CallAsync(sender, request, PeerDeadline, cancellation).ConfigureAwait(false);
            var payload = Convert.FromBase64String(answer.Member("payload").Text() ?? "");
            if (skipNodeModules || payload.Length <= ComponentArchive.MaxPackedBytes) return payload;
        }
        catch (Exception failure) when (failure is PeerCallException or FormatException)
        {
            if (skipNodeModules) throw new OperationError(502, $"The deployment came without its files, and {sender} did not give them: {failure.Message}");
        }

        return await AskSenderAsync(sender, project, skipNodeModules: true, cancellation).ConfigureAwait(false);
    }

    /// <summary>A forwarded deployment keeps the id that its first node gave it, be that of v5 or of this system.</summary>
    private DeploymentRecord RecordOf(OperationCall call, string name, Restart restart) => new(
        call.Caller.Node is not null && Guid.TryParse(call.Fields.Text("_deploymentId") ?? call.Fields.Text("recorded_as"), out var id) ? id : Guid.NewGuid(),
        name, call.Caller.Node ?? others.Self.Value)
    {
        PackageIdentifier = call.Fields.Text("package") is { } package ? PackageAddress.WithoutSecrets(package) : null,
        User = call.Caller.User,
        RestartMode = restart switch { Restart.AtOnce => "immediate", Restart.Rolling => "rolling", _ => null },
    };

    private ComponentChange ChangeOf(string name, OperationCall call)
    {
        var isFromPeer = trust.Admit(call.Caller);
        var given = isFromPeer && call.Fields.Element("shared") is { } shared && shared.Member("time") is { ValueKind: JsonValueKind.Number } time
            ? new SharedVersion(time.GetDouble(), shared.Member("origin").Text() ?? "", shared.Member("version").Text())
            : null;
        return new ComponentChange(name, isFromPeer, isFromPeer || call.IsForAll(), given);
    }

    private static Restart RestartOf(FieldCheck check)
    {
        check.Flag("replicated");
        if (check.Fields.Text("restart") == "rolling") return Restart.Rolling;
        if (check.Fields.Flag("restart")) return Restart.AtOnce;
        if (check.Fields.Element("restart") is { ValueKind: not (JsonValueKind.False or JsonValueKind.Null) } && check.Fields.Text("restart") != "false")
            check.Problem("'restart' must be one of [boolean, rolling]");
        return Restart.None;
    }

    /// <summary>Base64, or the bytes themselves in a body of CBOR or MessagePack.</summary>
    private static byte[]? PayloadOf(OperationFields fields)
    {
        if (fields.Raw("payload") is not { } raw || fields.IsNull("payload")) return null;
        var json = new Utf8JsonReader(raw.Span);
        json.Read();
        if (ExactValue.Is(ref json) && new ValueReader(ExactValue.Read(json.ValueSpan)) is { Kind: ValueKind.Binary } value) return value.ReadBinary().ToArray();
        return json.TokenType == JsonTokenType.String && json.TryGetBytesFromBase64(out var bytes) ? bytes : throw OperationError.Bad("'payload' must be a tar or tar.gz archive in base64");
    }

    /// <summary>A node that is away gets the change later, so the original's message stays then. A node that has refused it will not.</summary>
    private static Answer WithoutSuccess(Answer answer, string done, string name) => answer.Replicated is { } peers && peers.Any(peer => peer["refused"] is not null)
        ? answer with { Message = $"{done} on {peers.Count(peer => $"{peer["status"]}" != DeploymentRecord.Failed) + 1} of {peers.Length + 1} nodes: {name}" }
        : answer;

    private static Answer Overtaken(string name) => new($"Nothing was done here: a later change of {name} came first");

    private sealed record Answer(string Message)
    {
        public string? Incomplete => ComponentCalls.IncompleteOf(Replicated);

        public Guid? DeploymentId { get; init; }

        public string? Version { get; init; }

        public bool? Skipped { get; init; }

        public IReadOnlyList<string>? Warnings { get; init; }

        public JsonObject[]? Replicated { get; init; }

        [JsonPropertyName("restartJobId")]
        public string? RestartJobId { get; init; }
    }
}
