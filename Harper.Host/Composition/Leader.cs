using System.Buffers;
using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Core.Configuration;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Host.Configuration;
using Harper.Host.Logging;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>
/// The leader: the node that this one becomes a clone of. The original's variables name it (<c>HDB_LEADER_URL</c>, <c>_USERNAME</c>, <c>_PASSWORD</c> or
/// <c>_TOKEN</c>). A clone joins its leader's cluster at its first start, and everything is copied to it.
/// </summary>
/// <param name="Authorization">In the form that <c>add_node</c> takes.</param>
internal sealed record Leader(Uri Url, object Authorization)
{
    /// <summary>The authorization is a join token.</summary>
    private bool HasToken { get; init; }

    /// <summary>Not null: the leader is whichever of these is in a cluster.</summary>
    public Seeds? Seeds { get; private init; }

    /// <summary>The leader to join; null if none is named, if this node has joined it before, or if the variables have errors.</summary>
    public static Leader? Of(HarperConfigLoader loader, HarperConfig config, List<string> errors)
    {
        if (loader.JoinToken is { } joinToken) return config.Get<bool>(ConfigCatalogue.Cloned) ? null : OfToken(joinToken, loader, config, errors);
        if (loader.Variable(StartVariables.LeaderUrl) is not { } written) return OfSeeds(loader, config, errors);
        if (config.Get<bool>(ConfigCatalogue.Cloned)) return null;
        var before = errors.Count;
        if (!Uri.TryCreate(written, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https" or "ws" or "wss") || !PeerAddress.IsNodeName(PeerAddress.Unbracketed(url.Host)))
            errors.Add($"{StartVariables.LeaderUrl} is '{written}'; allowed is the URL of the leader's operations API, such as http://server-one:9925");
        // Only the host of an operations URL counts, and 127.0.0.1 does not say which of its nodes is meant.
        else if (config.IsNumbered && url is { Scheme: "http" or "https", Host: NumberedNodes.Address or "localhost", Port: not 9925 })
            errors.Add($"{StartVariables.LeaderUrl} is '{written}', where several nodes may listen; write the leader's name, such as wss://1.localhost");
        var token = loader.Variable(StartVariables.LeaderToken);
        var (username, password) = (loader.Variable(StartVariables.LeaderUsername), loader.Variable(StartVariables.LeaderPassword));
        if (token is null && (username is null || password is null))
            errors.Add($"{StartVariables.LeaderUrl} is given without {StartVariables.LeaderUsername} and {StartVariables.LeaderPassword}: a super_user of the leader lets this node in");
        if (!HasName(config))
            errors.Add($"{StartVariables.LeaderUrl} makes this node a member of its leader's cluster, for which it needs a name that the others reach it by: set REPLICATION_HOSTNAME");
        return errors.Count > before ? null : new Leader(url!, token is null ? new { username, password } : $"Bearer {token}");
    }

    private static Leader? OfToken(string written, HarperConfigLoader loader, HarperConfig config, List<string> errors)
    {
        var before = errors.Count;
        var token = JoinToken.TryParse(written);
        if (token is null) errors.Add($"--join ({StartVariables.JoinToken}): {JoinToken.Unreadable}");
        if (loader.Variable(StartVariables.LeaderUrl) is not null) errors.Add($"--join and {StartVariables.LeaderUrl} both name a cluster: leave one out");
        if (!HasName(config)) errors.Add("a node that joins a cluster needs a name that the others reach it by: give --NODE_HOSTNAME");
        return errors.Count > before ? null : new Leader(token!.Url, written) { HasToken = true };
    }

    private static Leader? OfSeeds(HarperConfigLoader loader, HarperConfig config, List<string> errors)
    {
        if (loader.Variable(StartVariables.Seeds) is not { } written) return null;
        var (before, wasMember) = (errors.Count, config.Get<bool>(ConfigCatalogue.Cloned));
        var names = written.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries);
        if (names.Length == 0 || !names.All(name => PeerAddress.IsNodeName(name) && Uri.CheckHostName(name) != UriHostNameType.Unknown))
            errors.Add($"{StartVariables.Seeds} is '{written}'; allowed are names of nodes without ports, such as server-one,server-two,server-three");
        var (username, password) = loader.FirstAdministrator;
        if (password is null && wasMember) return null;
        if (password is null)
            errors.Add($"{StartVariables.Seeds} needs {StartVariables.AdministratorName} and {StartVariables.AdministratorPassword} to be let in");
        if (!HasName(config) || config.Replication is { Port: null, SecurePort: null })
            errors.Add($"{StartVariables.Seeds} needs a replication port, and a name that the others reach this node by: set NODE_HOSTNAME");
        return errors.Count > before ? null : new Leader(new UriBuilder("http", names[0]).Uri, new { username, password })
        {
            Seeds = new Seeds([.. names.Distinct().Select(name => new NodeName(name))], wasMember, username ?? "", password!),
        };
    }

    private static bool HasName(HarperConfig config) =>
        (config.Values!.Get<string>(ConfigCatalogue.NodeHostname) ?? config.Values.Get<string>(ConfigCatalogue.Hostname)) is not null;

    /// <summary>Warnings about variables of a clone that have no effect.</summary>
    public static IEnumerable<string> Unheard(HarperConfigLoader loader)
    {
        if (loader.Variable(StartVariables.LeaderUrl) is null)
        {
            foreach (var name in (string[])[StartVariables.LeaderUsername, StartVariables.LeaderToken])
                if (loader.Variable(name) is not null) yield return $"{name} is given without {StartVariables.LeaderUrl}: this node is a clone of none";
            yield break;
        }
        if (loader.Variable("HDB_CLONE_OVERTOP") is "true") yield return "HDB_CLONE_OVERTOP has no effect: what this node has is merged with what its leader has. For a clone of the leader alone begin with an empty root folder";
        if (loader.Variable("NO_START") is "true") yield return "NO_START has no effect: a clone goes on running, and copies while it does";
    }

    /// <summary>An earlier start may have joined without being able to write <c>cloned</c> into the file; the leader's node record then shows that it did.</summary>
    public bool IsKnownTo(MembershipView members) => Seeds is not null
        ? Seeds.OwnState(members) == SeedState.Member
        : members.Current.Records.Find(new NodeName(PeerAddress.Unbracketed(Url.Host))) is { IsUsable: true };

    /// <returns>False: this node was a member already, or has founded the cluster.</returns>
    /// <exception cref="HostStartException">The leader cannot be reached or refuses this node. The start fails then, because the operator asked for a clone and
    /// not for an empty node.</exception>
    public async Task<bool> JoinAsync(
        OperationDispatcher operations, MembershipView members, ConfigurationStore configuration, ILogger log, TextWriter output, CancellationToken cancellation)
    {
        if (IsKnownTo(members)) return false;
        List<string> warnings = [];
        Task<(int, string)> Run(object call) => RunAsync(operations, JsonSerializer.SerializeToUtf8Bytes(call), warnings, cancellation);
        var joined = await RepeatAsync(() => Seeds?.TryAsync(members, Run, cancellation) ?? TryNamedAsync(Run), output, cancellation).ConfigureAwait(false);
        try
        {
            configuration.Set([KeyValuePair.Create(ConfigCatalogue.Cloned.Path, JsonSerializer.SerializeToElement(true))]);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.LogWarning("The configuration file does not take 'cloned: true': {Reason}", failure.Message);
        }
        if (joined is null)
        {
            log.Log(LogLevel.Information, LogSeverity.Notify, "Founded the cluster, because all seeds are new");
            return false;
        }
        log.Log(LogLevel.Information, LogSeverity.Notify, "Joined the cluster of {Leader}; its databases are copied to here", joined);
        await output.WriteLineAsync($"Joined the cluster of {joined}. Copying its databases: harper status shows the progress.", CancellationToken.None)
            .ConfigureAwait(false);

        // Seeds join one after the other, so two voters are only a step on the way.
        foreach (var warning in Seeds is null ? warnings : []) await output.WriteLineAsync($"warning: {warning}", CancellationToken.None).ConfigureAwait(false);
        return true;
    }

    /// <returns>The member that let this node in; null: this node founds the cluster.</returns>
    private static async Task<string?> RepeatAsync(Func<Task<JoinAttempt>> attempt, TextWriter output, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        for (string? said = null; ; await Task.Delay(JoinPatience.Pause, cancellation).ConfigureAwait(false))
        {
            var (member, failure) = await attempt().ConfigureAwait(false);
            if (failure is not var (waiting, givingUp, patience)) return member;
            if (Stopwatch.GetElapsedTime(began) >= patience) throw new HostStartException(givingUp, HostStartException.NoLeader);
            if (waiting != said) await output.WriteLineAsync(said = waiting, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task<JoinAttempt> TryNamedAsync(Func<object, Task<(int Status, string Message)>> run)
    {
        // A URL of the operations API gives only the host; port and encryption come from this node's own replication settings.
        object call = HasToken ? new { operation = "add_node", join_token = Authorization }
            : Url.Scheme is "ws" or "wss"
            ? new { operation = "add_node", url = Url.ToString().TrimEnd('/'), verify_tls = false, authorization = Authorization }
            : new { operation = "add_node", hostname = PeerAddress.Unbracketed(Url.Host), verify_tls = false, authorization = Authorization };
        var (status, message) = await run(call).ConfigureAwait(false);
        if (status == 200) return new JoinAttempt(Url.Host);
        var givingUp = HasToken ? $"this node cannot join {Url.Host}: {message}"
            : $"this node cannot be cloned from {Url.Host}: {message}. "
                + $"Fix that and start again, or unset {StartVariables.LeaderUrl} to start a standalone node";
        return new JoinAttempt(null, ($"Waiting for {Url.Host}, and trying again: {message}", givingUp, JoinPatience.Of(status, message)));
    }

    private static async Task<(int Status, string Message)> RunAsync(
        OperationDispatcher operations, byte[] body, List<string> warnings, CancellationToken cancellation)
    {
        var answer = await operations.RunAsync(body, new Caller(null, SuperUser: true), CallOrigin.Http, cancellation).ConfigureAwait(false);
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new Utf8JsonWriter(buffer);
        await using (writer.ConfigureAwait(false)) await answer.WriteToAsync(writer, cancellation).ConfigureAwait(false);
        using var document = JsonDocument.Parse(buffer.WrittenMemory);
        if (document.RootElement.TryGetProperty("warning", out var warning)) warnings.Add(warning.ToString());
        return (answer.Status, document.RootElement.TryGetProperty("error", out var error) ? error.ToString() : "");
    }
}
