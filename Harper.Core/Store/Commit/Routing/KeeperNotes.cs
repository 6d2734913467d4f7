using Harper.Core.Keys;

namespace Harper.Core.Routing;

/// <summary>What the writer and the keeper of a routed table tell each other, so that neither has to search for it. Safe for any thread.</summary>
internal sealed class KeeperNotes
{
    private const int MostCrowded = 1000;

    private readonly HashSet<RecordKey> _crowded = [];

    /// <summary>The position of the last change that another node sent for a row which this node does not hold.</summary>
    public double StrayAt { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The head of the log before the last change that gave a record other holders; negative: there was none.</summary>
    public double MovedAfter { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = double.NegativeInfinity;

    /// <summary>The same for the last change that made a row and came late, or a second time.</summary>
    public double RemadeAfter { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = double.NegativeInfinity;

    /// <summary>No node can still bring a row that lacks a change up to this version, so the table may be settled that far.</summary>
    public double SettleLimit { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The limit falls while a member reports another layout, but other nodes may have purged up to its highest value.</summary>
    public double HighestSettleLimit { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>An original has placed a record since the table became routed. Only a table with partial rows can fetch it.</summary>
    public bool HasReferrals { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The fewest copies that a write of another node has wished for; 0: none has. An attached node has no report that would say so.</summary>
    public int Wished { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public Arrivals Arrivals { get; } = new();

    public PassingFloor Passing { get; } = new();

    /// <summary>Ignores deleted rows, which pile up while one of their replicas is down.</summary>
    public PassingFloor LivePassing { get; } = new();

    public DecidingLists Lists { get; } = new();

    public Commit.ReplacedRows Replaced { get; } = new();

    public Commit.DisguisedAttributes Disguised { get; } = new();

    /// <summary>Notes a row with many adds. One that finds no room is noted by its next add.</summary>
    public void NoteCrowded(RecordKey key)
    {
        lock (_crowded)
            if (_crowded.Count < MostCrowded && !_crowded.Contains(key)) _crowded.Add(new RecordKey(key.Span.ToArray()));
    }

    public List<RecordKey> TakeCrowded()
    {
        lock (_crowded)
        {
            List<RecordKey> keys = [.. _crowded];
            _crowded.Clear();
            return keys;
        }
    }
}
