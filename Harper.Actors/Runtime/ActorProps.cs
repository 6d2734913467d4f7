using Akka.Actor;

namespace Harper.Actors.Node;

/// <summary>
/// Makes Props from a plain delegate. Akka's own form takes an expression tree and compiles each of its arguments at every call. That took a tenth of a second
/// at the start of a node, and some milliseconds for every connection after that.
/// </summary>
internal static class ActorProps
{
    public static Props Of<TActor>(Func<TActor> make)
        where TActor : ActorBase => Props.CreateBy(new Producer<TActor>(make));

    /// <summary>
    /// Lets the actor run on this node, on one of the dispatchers of <c>harper.hocon</c>. The order matters: <c>WithDeploy</c> replaces the whole deployment,
    /// so a dispatcher that was set before it is lost without a warning, and the actor runs on the thread pool.
    /// </summary>
    public static Props OnDispatcher(this Props props, string dispatcher) => props.WithDeploy(Deploy.Local).WithDispatcher(dispatcher);

    private sealed class Producer<TActor>(Func<TActor> make) : IIndirectActorProducer
        where TActor : ActorBase
    {
        public Type ActorType => typeof(TActor);

        public ActorBase Produce() => make();

        public void Release(ActorBase actor)
        {
        }
    }
}
