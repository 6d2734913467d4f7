using Harper.Core.Agreement;
using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary><c>pg_stat_activity</c> and <c>pg_locks</c> for the whole cluster.</summary>
internal static class ActivityTables
{
    private const string SessionColumns =
        "*datid *datname:name *pid:int4 leader_pid:int4? *usesysid *usename:name *application_name:text *client_addr:inet client_hostname:text "
        + "*client_port:int4 *backend_start:timestamptz *xact_start:timestamptz *query_start:timestamptz *state_change:timestamptz "
        + "*wait_event_type:text *wait_event:text *state:text *backend_xid backend_xmin? query_id:int8? *query:text *backend_type:text *node:text";

    private const string LockColumns =
        "*locktype:text *database *relation *page:int4 *tuple:int2 virtualxid:text transactionid? *classid *objid *objsubid:int2 "
        + "virtualtransaction:text *pid:int4 *mode:text *granted:bool fastpath:bool waitstart:timestamptz";

    public static CatalogTable[] All =>
        [new("pg_stat_activity", SessionColumns) { Fetch = SessionsAsync }, new("pg_locks", LockColumns) { Fetch = LocksAsync }];

    private static async Task<IEnumerable<object?[]>> SessionsAsync(PgContext context)
    {
        var activity = await context.Activity.ConfigureAwait(false);
        return activity.Sessions.Select(session => RowOf(session, activity.AwaitedBy(session), context));
    }

    private static async Task<IEnumerable<object?[]>> LocksAsync(PgContext context)
    {
        var activity = await context.Activity.ConfigureAwait(false);
        return activity.Locks.Select(status => RowOf(status, activity.PidOf(status.Owner), context.Catalog));
    }

    private static object?[] RowOf(SqlSession session, LockStatus? awaited, PgContext context)
    {
        var (waitType, waitEvent) = session.State != "active" ? ("Client", "ClientRead")
            : awaited is not null ? ("Lock", awaited.TypeName) : default((string?, string?));
        var user = session.User == context.Settings.User ? PgCatalog.UserOid : PgCatalog.OidOf($"user/{session.User}");
        return
        [
            PgCatalog.OidOf(session.Database), session.Database, session.Pid, user, session.User, session.Application,
            PgText.Parse(session.ClientAddress, PgType.Inet, context), session.ClientPort,
            Time(session.SessionStart), Time(session.TransactionStart), Time(session.QueryStart), Time(session.StateChange),
            waitType, waitEvent, session.State, session.TransactionId & uint.MaxValue, session.Query ?? "<withheld>", "client backend", session.Node,
        ];
    }

    /// <summary>A row has no page here, so <c>page</c> and <c>tuple</c> hold a hash of its key. Queries that join on them still work.</summary>
    private static object?[] RowOf(LockStatus status, int? pid, PgCatalog catalog)
    {
        var type = status.TypeName;
        long? relation = status.Table is "" ? null
            : catalog.Find([new(status.Database), new(status.Table)])?.Oid ?? PgCatalog.OidOf($"{status.Database}/{status.Table}");
        object?[] tuple = type == "tuple" ? [status.High & int.MaxValue, status.Low & short.MaxValue] : [null, null];
        object?[] advisory = type == "advisory" ? [status.High, status.Low, status.Kind == LockKind.Pair ? 2 : 1] : [null, null, null];
        return [type, PgCatalog.OidOf(status.Database), relation, .. tuple, .. advisory, pid, status.ModeName, status.IsGranted];
    }

    private static object? Time(long? milliseconds) => milliseconds is { } known ? PgTime.Value(known * 1000) : null;
}
