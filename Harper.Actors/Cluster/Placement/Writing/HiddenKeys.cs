using System.Globalization;
using Harper.Actors.Databases;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;

namespace Harper.Actors.Operations.Data;

/// <summary>
/// Draws the keys of tables that declare none. They rise with the time, so a table is read in the order of its inserts, as PostgreSQL's users are used to.
/// </summary>
internal sealed class HiddenKeys(IDatabaseHandle database) : IRandomKeys
{
    /// <summary>Tells these keys from those that another node, or another run of this one, draws in the same tick.</summary>
    private readonly string _own = database.Engine.NewGuid().ToString("N")[^12..];
    private readonly Lock _gate = new();
    private long _last;

    public RecordKey Next()
    {
        lock (_gate)
        {
            _last = Math.Max(_last + 1, DateTime.UnixEpoch.Ticks + (long)(database.Now * TimeSpan.TicksPerMillisecond));
            return KeyCodec.FromText(string.Create(CultureInfo.InvariantCulture, $"{_last:x16}{_own}"));
        }
    }
}
