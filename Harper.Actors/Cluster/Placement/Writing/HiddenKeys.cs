using System.Globalization;
using Harper.Core.Keys;
using Harper.Core.Operations.Writes;

namespace Harper.Actors.Operations.Data;

/// <summary>
/// Draws the keys of tables that declare none. They rise with the time, so a table is read in the order of its inserts, as PostgreSQL's users are used to.
/// </summary>
internal sealed class HiddenKeys : IRandomKeys
{
    public static readonly HiddenKeys Instance = new();

    /// <summary>Tells the keys of this process from those that another draws in the same tick.</summary>
    private readonly long _own = Random.Shared.NextInt64(1L << 48);
    private readonly Lock _gate = new();
    private long _last;

    public RecordKey Next()
    {
        lock (_gate)
        {
            _last = Math.Max(_last + 1, DateTime.UtcNow.Ticks);
            return KeyCodec.FromText(string.Create(CultureInfo.InvariantCulture, $"{_last:x16}{_own:x12}"));
        }
    }
}
