using System.Security.Cryptography;
using System.Text;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Devices;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Devices;

/// <summary>What the rows of one device say on this node.</summary>
/// <param name="OwnTag">The tag of this node's row; null: it has none.</param>
internal sealed record DeviceRows(RoundState State, string? OwnTag);

/// <summary>
/// The rows of one device in <c>hdb_device</c>: for each node the state in which that left the device's last round (ADR 37). The table lies beside the
/// records, so that one transaction writes both. It is made when a device first needs it.
/// </summary>
/// <param name="device">See <see cref="IdOf"/>.</param>
internal sealed class DeviceTable(IDatabaseHandle database, NodeName self, string device)
{
    public static readonly TableName Name = RoundTable.Name;

    private const int HashLetters = 24;

    private static readonly ShapeCache Shapes = new();

    private static readonly TableSpec Spec = new(Name, "id",
    [
        new(0, "id", "ID", IsPrimaryKey: true, Nullable: false), new(1, "round", "Float"), new(2, "tag", "String"), new(3, "turn", "Float"),
        new(4, "holder", "String"), new(5, "taken", "Float"),
    ])
    {
        SchemaDefined = true,
    };

    public IDatabaseHandle Database => database;

    /// <summary>This node as the holder of a round.</summary>
    public string Holder => HolderStart.HolderOf(self, database);

    private string OwnId => $"{device}/{self}";

    /// <summary>It begins with the user, so that nobody can end the rounds of another. Hashes keep it short, and free of what a user wrote.</summary>
    public static string IdOf(string? user, string device) => Hash(user ?? "") + Hash(device);

    /// <summary>The latest of the known state and of those that are stored here.</summary>
    public DeviceRows Read(RoundState known)
    {
        var (rows, own) = (new DeviceRows(known, null), KeyCodec.FromText(OwnId));
        foreach (var row in Scan($"{device}/"))
        {
            if (row.Key == own) rows = rows with { OwnTag = RecordTag.Of(row.Record) };
            if (rows.State.IsOf(known)) rows = rows with { State = rows.State.Or(StateOf(row)) };
        }

        return rows.State.Taken is null && HasRefused(rows.State) ? rows with { State = rows.State with { Taken = 0 } } : rows;
    }

    /// <summary>Whether this node has ended the round without a row.</summary>
    public bool HasRefused(RoundState round) => HolderStart.Of(database).HasRefused(device, round);

    public bool HasCommitted(RoundState round) => Scan($"{device}/").Select(StateOf).Any(state => state.IsOf(round) && state.Taken > 0);

    public bool HasUserAtLeast(int rows) => Scan(device[..HashLetters]).Skip(rows - 1).Any();

    /// <summary>Adds this node's row to the writes of a session. They are refused if it has changed since it was read.</summary>
    public Task WriteAsync(DataSession session, DeviceRows read, RoundState state) =>
        AddAsync(session, state, WriteMode.Put, WriteCondition.AsRead(read.OwnTag, null));

    /// <summary>Adds a write that changes nothing. Its commit still waits for the confirmations that are due by default.</summary>
    public Task RepeatAsync(DataSession session, RoundState state) => AddAsync(session, state, WriteMode.Insert, null);

    private async Task AddAsync(DataSession session, RoundState state, WriteMode mode, WriteCondition? condition)
    {
        if (database.Engine.Catalog.Find(Name) is null)
        {
            var making = new CommitRequest.Schema([new SchemaEdit.EnsureTable(Spec, Declared: true)]);
            await database.CommitOrThrowAsync<CommitResult.SchemaChanged>(making).ConfigureAwait(false);
        }

        var record = new RecordBuilder(Shapes);
        record.SetText("id", OwnId);
        record.SetNumber("round", state.Round);
        record.SetText("tag", state.Tag);
        record.SetNumber("turn", state.Turn);
        record.SetText("holder", state.Holder);
        if (state.Taken is { } taken) record.SetNumber("taken", taken);
        session.WritesTo(new TableAccess(database, database.Require(Name, 503), session.Caller))
            .Add(new LocalWrite(Name, KeyCodec.FromText(OwnId), mode, record.Build()) { Condition = condition });
    }

    private IEnumerable<VisibleRecord> Scan(string prefix)
    {
        // A missing row would let a round take effect twice.
        database.RequireReplica(ReplicaUse.Copy);
        using var view = database.OpenView();
        if (view.Catalog.Find(Name) is not { } table) yield break;
        var first = KeyCodec.FromText(prefix);
        using var rows = view.Scan(table, first);
        while (rows.MoveNext() && rows.Current.Key.Span.StartsWith(first.Span)) yield return rows.Current;
    }

    private static RoundState StateOf(VisibleRecord row)
    {
        return new((long)(Number("round") ?? -1), Text("tag"), (int)(Number("turn") ?? 0), Text("holder"))
        {
            Taken = (int?)Number("taken"),
            Version = row.Version,
        };

        double? Number(string name) => RecordReader.TryFind(row.Record, name, out var value) && new ValueReader(value).Kind == ValueKind.Number
            ? new ValueReader(value).ReadNumber() : null;

        string Text(string name) => RecordReader.TryFind(row.Record, name, out var value) && new ValueReader(value).Kind == ValueKind.Text
            ? Encoding.UTF8.GetString(new ValueReader(value).ReadText()) : "";
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashLetters / 2);
}
