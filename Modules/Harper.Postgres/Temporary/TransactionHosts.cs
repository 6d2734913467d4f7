using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

internal static class TransactionHosts
{
    /// <summary>Catalog indexes and policies are cached by role, so consecutive statements should get the same one.</summary>
    private static readonly ConditionalWeakTable<PendingSchema, Tuple<Caller, Caller>> LastOwner = [];

    /// <summary>Opens a host that sees a transaction's schema changes and its session's temporary objects.</summary>
    /// <param name="snapshot">Null reads the latest rows.</param>
    /// <param name="spare">A cleared host, which is used again if it has the same caller.</param>
    public static SqlHost Open(
        PgParts parts, Caller caller, string text, PendingRows pending, CancellationToken cancellation, SharedSnapshot? snapshot = null, SqlHost? spare = null)
    {
        var temporary = pending.Temporary;
        if (temporary is not null) caller = OwnerOf(temporary, caller);
        var host = ReferenceEquals(spare?.Session.Caller, caller) ? spare!.Reopen(text) : SqlHost.Of(text, null, parts.Data, caller, parts.Sql);
        host.Session.OpensUnpopulatedViews = true;
        host.Session.PendingSchema = pending.Schema;
        host.Session.TemporarySchema = temporary is null ? null : (temporary.Database, temporary.Overlay);
        host.Session.Snapshot = snapshot?.Share();
        host.Begin(cancellation);
        return host;
    }

    /// <summary>The caller with all privileges on the temporary tables.</summary>
    private static Caller OwnerOf(TemporaryObjects temporary, Caller caller)
    {
        if (caller.SuperUser || caller.Role.MayStructure(temporary.Database)) return caller;
        if (LastOwner.TryGetValue(temporary.Overlay, out var last) && ReferenceEquals(last.Item1, caller)) return last.Item2;
        var grants = caller.Role.Tables.ToDictionary();
        foreach (var table in temporary.Schema.Tables) grants[(temporary.Database.Value, table.Name)] = TablePermission.Everything;
        var owner = caller with { Role = caller.Role with { Tables = grants.ToFrozenDictionary() } };
        LastOwner.AddOrUpdate(temporary.Overlay, Tuple.Create(caller, owner));
        return owner;
    }
}
