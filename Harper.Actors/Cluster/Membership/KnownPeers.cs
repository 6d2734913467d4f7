using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;

namespace Harper.Actors.Membership;

/// <summary>Reads from the database <c>system</c> whether this node knows other nodes. Works before membership runs.</summary>
public static class KnownPeers
{
    public static bool Any(IDatabaseEngine system, NodeName self, double now)
    {
        using var view = system.OpenView(now);
        if (view.Catalog.Find(SystemTables.Nodes) is not { } table) return false;
        var own = KeyCodec.FromText(self.Value);
        using var rows = view.ScanRows(table);
        while (rows.MoveNext())
            if (rows.Row.Exists && rows.Key != own)
                return true;
        return false;
    }
}
