using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>The table in which nodes end the rounds of devices (ADR 37).</summary>
internal static class RoundTable
{
    public static readonly TableName Name = new("hdb_device");
}
