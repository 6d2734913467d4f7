using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Sessions;

namespace Harper.Actors.Cluster;

/// <summary>Writes the progress of a running copy into <c>database_sockets</c>.</summary>
internal static class CopyProgressWriter
{
    /// <summary>
    /// The copy that this node receives. Tables are copied in the order of their names, so the current table tells how many are done. The total is an estimate
    /// by the source; originals give none. The rates are those of the last seconds.
    /// </summary>
    public static void Write(Utf8JsonWriter writer, PeerPlan peer, IDatabaseHandle? handle, CopyProgress progress, double now)
    {
        writer.WriteStartObject("copyProgress");
        if (handle is not null)
        {
            var catalog = handle.Engine.Catalog;
            var filter = peer.Links.TryGetValue(handle.Name, out var link) ? link.Receives : TableFilter.All;
            var tables = catalog.Tables.Keys.Where(table => LocalTables.MayPass(catalog, table, filter)).ToList();
            writer.WriteNumber("tables", tables.Count);
            writer.WriteNumber("tablesDone", progress.Table is { } at ? tables.Count(table => string.CompareOrdinal(table.Value, at.Value) < 0) : 0);
        }
        WriteFigures(writer, progress);
        if (progress.RateAt(now) is { } rate)
        {
            writer.WriteNumber("recordsPerSecond", Math.Round(rate.Rows));
            writer.WriteNumber("bytesPerSecond", Math.Round(rate.Bytes));
        }
        if (progress.SecondsLeftAt(now) is { } left) writer.WriteNumber("secondsLeft", Math.Round(left, 1));
        // Positions are times, so the source's position at the beginning says when the copy began.
        SocketStatusWriter.WriteTime(writer, "startedAt", handle?.Engine.Positions.Copy?.StartPosition);
        writer.WriteEndObject();
    }

    /// <summary>The copy that this node sends to the peer.</summary>
    public static void WriteServed(Utf8JsonWriter writer, CopyProgress progress)
    {
        writer.WriteStartObject("sendingCopyProgress");
        WriteFigures(writer, progress);
        writer.WriteEndObject();
    }

    private static void WriteFigures(Utf8JsonWriter writer, CopyProgress progress)
    {
        if (progress.Table is { } table) writer.WriteString("table", table.Value);
        writer.WriteNumber("records", progress.Rows);
        writer.WriteNumber("bytes", progress.Bytes);
        if (progress.SnapshotBytes is { } size) writer.WriteNumber("snapshotBytes", size);
        if (progress.TotalRows is { } total) writer.WriteNumber("totalRecords", total);
    }
}
