using Akka.Actor;
using Harper.Actors.Describe;

namespace Harper.Actors.Supervision;

/// <summary>
/// One-for-one supervision that decides by the child that failed and by its failure, and publishes the failure on the event stream. A child that fails more
/// often than restarts are allowed is stopped. Its parent watches it and decides what follows.
/// </summary>
internal sealed class KindStrategy(Func<IActorRef, Exception, Directive> decide, int maxRestarts = 10) :
    OneForOneStrategy(maxRestarts, TimeSpan.FromMinutes(1), _ => Directive.Restart)
{
    protected override Directive Handle(IActorRef child, Exception exception) => decide(child, exception);

    protected override void LogFailure(IActorContext context, IActorRef child, Exception cause, Directive directive)
    {
        var path = string.Join('/', child.Path.Elements.Skip(1));
        context.System.EventStream.Publish(new ActorEvent(DateTimeOffset.UtcNow, "failed", path, $"{cause.Message} ({directive})"));
        base.LogFailure(context, child, cause, directive);
    }
}
