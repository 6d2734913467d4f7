using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

internal interface ISessionNotifications
{
    /// <summary>The channels as of the session's last commit.</summary>
    IReadOnlyList<string> Channels { get; }

    /// <summary>The fraction of this node's queue that its slowest listener has yet to read.</summary>
    double QueueUsage { get; }

    void Notify(Notification notification);
}

internal static class NotificationFunctions
{
    public static IEnumerable<PgFunction> All => new[]
    {
        Lax("pg_notify", "text text > void", Notify),
        Rows("pg_listening_channels", "> text", a => SessionOf(a).Channels),
        Strict("pg_notification_queue_usage", "> float8", a => SessionOf(a).QueueUsage),
    }.Select(function => function with { Volatility = Volatility.Volatile, IsLocal = true });

    private static string Notify(PgArguments arguments)
    {
        SessionOf(arguments).Notify(new Notification(arguments.Text(0), arguments.Text(1)));
        return "";
    }

    private static ISessionNotifications SessionOf(PgArguments arguments) =>
        arguments.Context.Notifications ?? throw PgError.NotServed("a notification function in this place");
}
