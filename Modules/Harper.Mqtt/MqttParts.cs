using Akka.Actor;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Data;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Core.Time;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Mqtt;

/// <summary>Who a client is.</summary>
/// <param name="HasRights">Whether its user and role are still as they were. Quick, and safe for any thread.</param>
/// <param name="Identify">Checks a token or a certificate again; null: the client relies on neither.</param>
internal sealed record MqttLogIn(Caller Caller, Func<bool> HasRights, Func<ValueTask<bool>>? Identify);

/// <summary>Finds out who a client is, by the name and the password of its CONNECT or by what its connection has shown.</summary>
/// <exception cref="Core.Operations.OperationError">401: the client is not let in.</exception>
internal delegate ValueTask<MqttLogIn> MqttIdentify(string? user, byte[]? password);

/// <summary>What the host gives to the broker.</summary>
internal sealed record MqttParts
{
    public required NodeName Self { get; init; }

    /// <summary>When the node began to serve, by <see cref="Environment.TickCount64"/>.</summary>
    public required long StartedAt { get; init; }

    public required IClock Clock { get; init; }

    public required MqttLimits Limits { get; init; }

    public required IDatabaseDirectory Databases { get; init; }

    public required DataAccess Data { get; init; }

    public required ResourceDirectory Resources { get; init; }

    public required IClusterMembers Members { get; init; }

    public required IWriteConfirmation Confirmations { get; init; }

    /// <summary>How many nodes of this system take a database and are connected now.</summary>
    public required Func<DatabaseName, int> ConnectedPeers { get; init; }

    /// <summary>The rights that the user of a session has now; null: the user is gone.</summary>
    public required Func<StoredSession, Caller?> CallerOf { get; init; }

    /// <summary>Starts a child of the node's root.</summary>
    public required Func<Props, string, Task<IActorRef>> Adopt { get; init; }

    /// <inheritdoc cref="Membership.NodeLife.WhyNoClients"/>
    public Func<string?> WhyNoClients { get; init; } = () => null;

    public required ILogger Log { get; init; }
}
