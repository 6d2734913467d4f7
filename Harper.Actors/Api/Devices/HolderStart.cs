using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Harper.Actors.Databases;
using Harper.Core.Devices;
using Harper.Core.Identity;

namespace Harper.Actors.Devices;

/// <summary>
/// One opening of a database as a holder of rounds (ADR 37). No node can tell whether a power cut or an older disk has taken its last writes, so it runs no
/// round that was bound to an earlier opening. What it must know of its own rounds can therefore lie in memory. Safe for any thread.
/// </summary>
internal sealed class HolderStart
{
    private const int MostRefused = 4096;

    private static readonly ConditionalWeakTable<object, HolderStart> OfEngines = [];

    /// <summary>The rounds that have ended with a refusal for which their user may have no row.</summary>
    private readonly HashSet<(string Device, long Round, string Tag)> _refused = [];

    private volatile string _id = NewId();

    public static HolderStart Of(IDatabaseHandle database) => OfEngines.GetValue(database.Engine, static _ => new HolderStart());

    public static string HolderOf(NodeName self, IDatabaseHandle database) => RoundState.HolderOf(self, database.Engine.Positions, Of(database)._id);

    public bool HasRefused(string device, RoundState round)
    {
        lock (_refused) return _refused.Contains((device, round.Round, round.Tag));
    }

    public void NoteRefused(string device, RoundState round)
    {
        lock (_refused)
        {
            // Only another holder may forget them, since it runs none of them.
            if (_refused.Count >= MostRefused)
            {
                _id = NewId();
                _refused.Clear();
            }

            _refused.Add((device, round.Round, round.Tag));
        }
    }

    private static string NewId() => RandomNumberGenerator.GetHexString(12, lowercase: true);
}
