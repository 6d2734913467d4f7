using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>The table in which nodes end the rounds of devices (ADR 37).</summary>
internal static class RoundTable
{
    public const string RowsStay =
        "Only the nodes change 'hdb_device', since without its rows a write of a device could count twice: leave it, or drop its whole database";

    public static readonly TableName Name = new("hdb_device");
}
