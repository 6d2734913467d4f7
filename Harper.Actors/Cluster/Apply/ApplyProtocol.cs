using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Harper.Core.Sessions;

namespace Harper.Actors.Apply;

/// <summary>Messages from an <see cref="InboundStream"/> to its connection, beside those that were read from the socket.</summary>
internal static class ApplyProtocol
{
    /// <param name="Apply">Commits these items after all earlier ones.</param>
    public sealed record Ready(Action<ImmutableArray<ReceivingEffect.Apply>> Apply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Consecutive requests were answered.</summary>
    public sealed record Applied(AppliedBatch Batch) : INoSerializationVerificationNeeded;

    /// <summary>A stage has failed, or the connection has stopped.</summary>
    public sealed record Failed(Exception Cause) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
