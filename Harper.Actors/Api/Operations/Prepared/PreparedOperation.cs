using System.Text.Json;
using Harper.Actors.Data;

namespace Harper.Actors.Operations.Prepared;

/// <summary>
/// An operation whose arguments were parsed, allowed and bound to their table once, and which then runs with one list of keys or records after the other. It
/// serves one caller, and one call at a time. Whoever keeps it must give it up when the caller's role may have changed.
/// </summary>
public abstract class PreparedOperation
{
    /// <summary>The name of the field that holds the list.</summary>
    public abstract string ListField { get; }

    /// <summary>A read leaves the fast path while it would have to ask the leader.</summary>
    internal CurrentReads Reads { get; set; }

    /// <summary>
    /// Runs the operation and writes its answer. A call that had to wait ends on the thread of a database's writer: see <see cref="Commit.WritersTurn"/>.
    /// </summary>
    /// <param name="list">Is read before this method returns.</param>
    /// <returns>False: nothing was changed, what was written is void, and the call needs <see cref="OperationDispatcher"/>.</returns>
    public abstract ValueTask<bool> TryRunAsync(ReadOnlyMemory<byte> list, Utf8JsonWriter answer);
}
