using Akka.Actor;
using Akka.Event;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Actors.Supervision;

namespace Harper.Actors.Postgres;

/// <summary>Has a child for each client of PostgreSQL's protocol. Parent: NodeActor, from the first client on.</summary>
internal sealed class PostgresActor : DescribedActor
{
    private readonly PgServer _server;

    public PostgresActor(PgServer server)
    {
        _server = server;
        Receive<PgConversation>(client => Context.ActorOf(PgClientActor.Props(client), $"client-{client.Session.Transaction.Settings.ProcessId}"));
    }

    public static Props Props(PgServer server) => ActorProps.Of(() => new PostgresActor(server)).WithDeploy(Deploy.Local);

    protected override SupervisorStrategy SupervisorStrategy() => SupervisionPolicies.Subscribers();

    protected override string DescribeState() => "serving";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => [Figure("clients", _server.Clients)];
}

/// <summary>
/// Lives as long as one connection, which ends when it is stopped. Statements run on the pool, as requests over HTTP do. Parent: PostgresActor.
/// </summary>
internal sealed class PgClientActor : DescribedActor
{
    private readonly PgConversation _client;

    public PgClientActor(PgConversation client)
    {
        _client = client;
        Receive<Ended>(_ => Context.Stop(Self));
    }

    public static Props Props(PgConversation client) => ActorProps.Of(() => new PgClientActor(client)).WithDeploy(Deploy.Local);

    protected override string DescribeState() => _client.Session.IsActive ? "active" : _client.Session.Transaction.IsInBlock ? "idle in transaction" : "idle";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() => _client.Session.Transaction is var transaction
        ? [Figure("user", transaction.Settings.User), Figure("application", transaction.Settings["application_name"]),
            Figure("writes", transaction.Pending.Count)] : [];

    protected override void PreStart() => _client.Ended.PipeTo(Self, success: () => new Ended());

    protected override void PostStop() => _client.End(isAtOnce: true);

    private sealed record Ended : IDeadLetterSuppression;
}
