using Harper.Client;
using Microsoft.Extensions.Logging;

namespace Harper.Embedded;

/// <summary>How a node in this process is set up. It reads none of its settings from the process's environment.</summary>
public sealed class HarperNodeOptions
{
    /// <summary>The folder for data, keys and logs. It is created if it is missing.</summary>
    public string RootPath { get; set; } = "";

    /// <summary>
    /// Configuration keys (<c>replication.securePort</c>) and variables of a start (<c>HDB_ADMIN_PASSWORD</c>), with their values as on the command line.
    /// The node opens only the ports that are named here.
    /// </summary>
    public IDictionary<string, string?> Settings { get; } = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

    /// <summary>The database, the confirmations and the JSON of the node's client.</summary>
    public HarperClientOptions Client { get; } = new();

    /// <summary>Gets what the node writes to its own log.</summary>
    public ILogger? Logger { get; set; }
}
