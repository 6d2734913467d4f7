using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;

namespace Harper.Actors.Cluster;

/// <summary><c>replace_node</c> and <c>move_node</c>: another machine, or another address, takes the place of one that no longer answers.</summary>
internal sealed class NodeSuccession(LifeParts parts, NodeRemoval removal, NodeIntroduction introduction, JoinTokens tokens) : IOperationFamily
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100), TrustPatience = TimeSpan.FromSeconds(10);

    public IEnumerable<OperationEntry> Entries =>
    [
        new("replace_node", OperationAccess.SuperUser, ReplaceAsync) { Deadline = RemovalOptions.Deadline },
        new("move_node", OperationAccess.SuperUser, MoveAsync) { Deadline = RemovalOptions.Deadline },
    ];

    private async ValueTask<OperationAnswer> ReplaceAsync(OperationCall call, CancellationToken cancellation)
    {
        var options = RemovalOptions.Of(call.Fields);
        var name = await SilentNodeAsync(call, "add the new node, then send remove_node, which drains this one", cancellation).ConfigureAwait(false);
        var token = (await tokens.CreateAsync(call.Fields, cancellation).ConfigureAwait(false)).Deserialize<Dictionary<string, string?>>()!;
        if (await RemoveAsync(name, options, cancellation).ConfigureAwait(false) is { } warning) token["warning"] = warning;
        token["message"] = $"'{name}' is removed. Start its successor with an empty folder: harper start --NODE_HOSTNAME NAME --join TOKEN";
        return LifeOperations.Answer(token);
    }

    private async ValueTask<OperationAnswer> MoveAsync(OperationCall call, CancellationToken cancellation)
    {
        var options = RemovalOptions.Of(call.Fields);
        var name = await SilentNodeAsync(call, "start it with its new address first", cancellation).ConfigureAwait(false);
        if (call.Fields.Text("to") is not { } renamed || renamed == name.Value)
            return await RedirectAsync(name, call, options, cancellation).ConfigureAwait(false);

        // The old name goes last, because the members keep for it the deletes that the node has missed.
        if ((renamed == parts.Self.Value ? call.Fields.Text("member") : renamed) is { } other)
        {
            var fields = call.Fields.With("hostname", other).Without("to", "member", "force", "wait");
            var request = fields.All.Keys.ToDictionary(key => key, key => (object?)fields.Element(key));

            // The certificate of the renamed node has its old name.
            if (other != renamed) request.TryAdd("force_signing", true);
            var body = JsonSerializer.SerializeToElement(request);
            await introduction.AddAsync(body, cancellation).ConfigureAwait(false);
            await ConnectedAsync(introduction.Validate(body).Name, options.Wait, cancellation).ConfigureAwait(false);
        }

        await RemoveAsync(name, options, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message($"'{name}' is now '{renamed}'");
    }

    /// <summary>The node has written its new URL into its record, but the members would have to dial that URL to read it.</summary>
    private async Task<OperationAnswer> RedirectAsync(NodeName name, OperationCall call, RemovalOptions options, CancellationToken cancellation)
    {
        if (!call.Fields.Has("url")) throw OperationError.Bad("'to', the new name of the node, or 'url', its new address under the old name, is required");
        var (url, known) = (PeerAddress.Write(introduction.Validate(call.Body).Url), parts.View.Current);
        if (known.Records.IsRemoved(name)) throw OperationError.Bad($"{name} was removed: rejoin it with add_node");
        if (known.Routes.Find(name) is { ExplicitAddress: true })
            throw new OperationError(409, $"A route gives the address of {name}: change it with cluster_set_routes");
        await parts.Membership.WriteAsync(name, [NodeField.Text("url", url)], cancellation).ConfigureAwait(false);
        await ConnectedAsync(name, options.Wait, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message($"'{name}' is now at {url}");
    }

    private async Task<NodeName> SilentNodeAsync(OperationCall call, string remedy, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var name = new NodeName(check.Required("hostname"));
        check.Throw();
        var records = parts.View.Current.Records;
        if (records.Find(name) is null && !records.IsRemoved(name)) throw OperationError.Bad($"{name} does not exist");

        // The connections of a node that has just died count for a moment longer.
        for (var looks = 0; looks < 20 && IsDialled(name); looks++) await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        return name == parts.Self || IsDialled(name) ? throw new OperationError(409, $"{name} still answers at its address: {remedy}") : name;
    }

    private bool IsDialled(NodeName name) => parts.Board.Find(name)?.Databases.Values.Any(link => link.Connected) == true;

    /// <summary>A call that is repeated finds the node removed.</summary>
    private Task<string?> RemoveAsync(NodeName name, RemovalOptions options, CancellationToken cancellation) =>
        parts.View.Current.Records.IsRemoved(name) ? Task.FromResult<string?>(null) : removal.RemoveAsync(name, options, cancellation);

    private async Task ConnectedAsync(NodeName name, TimeSpan wait, CancellationToken cancellation)
    {
        for (var started = Stopwatch.GetTimestamp(); !IsDialled(name); await Task.Delay(Pause, cancellation).ConfigureAwait(false))
        {
            var error = parts.Board.Find(name)?.Databases.Values.Select(link => link.LastError).MaxBy(error => error?.TimeMs);
            if (error?.Code == nameof(PeerTransportFailure.Untrusted) && Stopwatch.GetElapsedTime(started) > TrustPatience)
            {
                throw new OperationError(409, $"{name} needs a certificate for its new address ({error.Reason}). Send this move_node to that node, "
                    + $"with 'member': '{parts.Self}' and 'authorization'");
            }

            if (Stopwatch.GetElapsedTime(started) < wait) continue;
            throw new OperationError(409, $"The new address is stored, but {name} does not answer there: {error?.Reason ?? "it is still being dialled"}");
        }
    }
}
