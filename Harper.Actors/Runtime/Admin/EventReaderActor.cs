using Akka.Actor;
using Harper.Actors.Describe;
using Harper.Actors.Node;

namespace Harper.Actors.Admin;

/// <summary>Lives as long as one reader of events, and ends its stream when it stops. Child of AdminActor, which stops it when it fails.</summary>
internal sealed class EventReaderActor(EventReader reader) : DescribedActor
{
    public static Props Props(EventReader reader) => ActorProps.Of(() => new EventReaderActor(reader)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => "reading";

    protected override void PostStop() => reader.Complete();
}
