using System.Text.Json;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.TransactionLog;

/// <summary>How far a consumer has confirmed the changes of a database. It is stored as JSON in <see cref="HiddenTables.Sequences"/>.</summary>
/// <param name="Id">Differs for a slot that was dropped and created again.</param>
/// <param name="Confirmed">The version of a Raft commit, or for a node slot a position in that node's log. 0 while the slot is being created.</param>
internal sealed record ReplicationSlot(string Name, Guid Id, double Confirmed)
{
    internal const string KeyPrefix = "slot/";

    private const string Field = "slot";

    /// <summary>Null for a cluster slot.</summary>
    public string? Node { get; init; }

    /// <summary>The history in which <see cref="Confirmed"/> counts: the origin of the Raft commits, or the incarnation of the node's database.</summary>
    public string Timeline { get; init; } = "";

    /// <summary>For a node slot, the position of the last log entry up to <see cref="Confirmed"/>. A disk that was rolled back lacks it.</summary>
    public double LastEntry { get; init; }

    public bool IsTemporary { get; init; }

    /// <summary>The session that has acquired it. A crash leaves it set.</summary>
    public SlotSession? Session { get; init; }

    /// <summary>The version of its row, or 0 if it is not stored yet.</summary>
    internal double Version { get; init; }

    public static bool IsRow(TableName table, RecordKey key) =>
        table == HiddenTables.Sequences && key.Span.StartsWith(KeyOf("").Span);

    public static ReplicationSlot? Find(IReadView view, string name) =>
        view.Catalog.FindStored(HiddenTables.Sequences) is { } table && view.TryRead(table, KeyOf(name), out var row) ? Read(row) : null;

    public static List<ReplicationSlot> AllIn(IDatabaseEngine engine)
    {
        List<ReplicationSlot> slots = [];
        if (engine.Catalog.IsDropped || engine.Catalog.FindStored(HiddenTables.Sequences) is null) return slots;
        using var view = engine.OpenView(now: 0);
        if (view.Catalog.FindStored(HiddenTables.Sequences) is not { } table) return slots;
        using var rows = view.Scan(table, KeyOf(""));
        while (rows.MoveNext() && IsRow(table.Name, rows.Current.Key)) slots.Add(Read(rows.Current));
        return slots;
    }

    /// <summary>The slots for which a node retains its log. No entry has a position below its version, so both kinds name a position.</summary>
    public static IEnumerable<ReplicationSlot> Retaining(IDatabaseEngine engine) => engine.Positions.DecodingFloor is null ? []
        : AllIn(engine).Where(slot => slot.FindGap(engine) is null);

    /// <summary>The slot at the end of what a node has applied.</summary>
    public ReplicationSlot StartingAt(ReplicationPositions positions) =>
        this with { Timeline = TimelineOf(positions), Confirmed = EndOf(positions) };

    public double EndOf(ReplicationPositions positions) => Node is null ? AgreedOrigin.LatestIn(positions.Through) : positions.Head;

    /// <summary>Why a node cannot send all changes that follow a position of this slot, or null if it can.</summary>
    public string? FindGap(ReplicationPositions positions, double after)
    {
        if (Confirmed == 0) return "its creation has not finished";
        if (Timeline != TimelineOf(positions)) return "the database was restored or rebuilt";
        var floor = positions.DecodingFloor ?? DecodingFloor.None;
        var hasGap = Node is null ? floor.Version >= after || positions.Floor.GetValueOrDefault(new NodeName(Timeline)) > after : floor.Position >= after;
        return hasGap ? "this node's log lacks changes, because of its size limit, a full copy, a repair or a restore" : null;
    }

    /// <summary>Also reads the log, because a node is not told when it starts on an older copy of its files.</summary>
    public string? FindGap(IDatabaseEngine engine)
    {
        // The log is read first, because it may be trimmed in between.
        var found = LastEntryIn(engine);
        var positions = engine.Positions;
        var isMissing = found < LastEntry && positions.TrimmedTo < LastEntry && Math.BitDecrement(LastEntry) > positions.DecodingFloor?.Position;
        var isLost = isMissing || found > LastEntry;
        return FindGap(positions, Confirmed) ?? (isLost ? "this node has lost changes that it had already sent" : null);
    }

    /// <summary>If the log is trimmed up to the confirmed position, the end of the trimmed part stands for its last entry.</summary>
    public ReplicationSlot WithLastEntry(IDatabaseEngine engine) => Node is null ? this
        : this with { LastEntry = LastEntryIn(engine) is > 0 and var found ? found : Math.Min(engine.Positions.TrimmedTo, Confirmed) };

    /// <summary>The write fails if another session has changed the slot since it was read.</summary>
    public LocalWrite ToWrite(WriteMode mode = WriteMode.Put)
    {
        var record = new RecordBuilder(new ShapeCache(1));
        record.SetText(HiddenTables.Key, KeyPrefix + Name);
        record.SetText(Field, JsonSerializer.Serialize(this));
        var condition = Version > 0 ? WriteCondition.AtVersion(Version) : WriteCondition.AsRead(null, null);
        return new LocalWrite(HiddenTables.Sequences, KeyOf(Name), mode, record.Build()) { Condition = condition };
    }

    public static bool IsKey(string id) => id.StartsWith(KeyPrefix, StringComparison.Ordinal);

    private double LastEntryIn(IDatabaseEngine engine) =>
        Node is null ? 0 : engine.ReadLogBackwards(Math.BitIncrement(Confirmed), 1).Transactions.FirstOrDefault()?.Position ?? 0;

    private static RecordKey KeyOf(string name) => KeyCodec.FromText(KeyPrefix + name);

    private static ReplicationSlot Read(in VisibleRecord row)
    {
        var json = new ValueReader(StoredValues.In(row.Record, Field).Span).ReadText();
        return JsonSerializer.Deserialize<ReplicationSlot>(json)! with { Version = row.Version };
    }

    private string TimelineOf(ReplicationPositions positions) => Node is not null
        ? positions.Incarnation.ToString("N")
        : AgreedOrigin.LatestStampIn(positions.Through).Origin.Value ?? "";
}

internal sealed record SlotSession(string Node, int Pid);
