using System.Text;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>A row of <see cref="HiddenTables.Schema"/>, or the proposal of one.</summary>
/// <param name="Declaration">Null: it was dropped. The row stays, so that a node which was away for long drops it too.</param>
/// <param name="Seen">In a proposal: the version of the row that its transaction has seen, or 0 if there was none.</param>
internal sealed record SchemaRow(string Key, Declaration? Declaration, double Seen = 0)
{
    private const string Declared = "declaration", SeenAt = "seen", LineAt = "line", First = "first", Validated = "validated", Keys = "foreign_keys";
    private const string Time = "validation_time", ReceivedTo = "received";

    private static readonly ShapeCache Shapes = new(8);
    private static readonly string[] Relations = ["table", "view", "sequence"];

    /// <inheritdoc cref="TableLife.Line"/>
    public double Line { get; init; }

    /// <summary>Its cluster had none of its <see cref="Namesakes"/> when its line began, so an earlier one is of another cluster.</summary>
    public bool IsFirst { get; init; }

    /// <summary>In a proposal: the version at which its session has validated the rows against the new constraints; 0: it has not.</summary>
    public double ValidatedAt { get; init; }

    /// <summary>In the first row of a proposal: <see cref="PendingSchema.ValidatedKeys"/>.</summary>
    public IReadOnlyDictionary<string, double>? ValidatedKeys { get; init; }

    /// <summary>
    /// In the first row of a proposal: the session's clock after its last validation, which has skipped the rows that had expired by then. 0: the
    /// session runs an earlier release, and will not repeat a proposal that the leader validates in slices.
    /// </summary>
    public double ValidationTime { get; init; }

    /// <summary>
    /// What the node had received that last dropped or truncated an eventually consistent table of this name. Later versions of the row keep it,
    /// because a full copy may skip the drop.
    /// </summary>
    public ReceivedVersions? Received { get; init; }

    /// <summary>The table that a row of this key declares; null: it declares something else.</summary>
    public string? Table => Key.StartsWith("table/", StringComparison.Ordinal) ? Key["table/".Length..] : Key is ['~', .. var stage] ? stage : null;

    public static string KeyOf(RecordKey key)
    {
        var value = new RecordBuffer(64);
        KeyCodec.ToValue(key.Span, value);
        return Encoding.UTF8.GetString(new ValueReader(value.Written).ReadText());
    }

    /// <summary>The table whose directions hold for a row: its own, or the one that it declares.</summary>
    public static TableName SubjectOf(TableName table, RecordKey key) =>
        table == HiddenTables.Schema && new SchemaRow(KeyOf(key), null).Table is { } declared ? new TableName(declared) : table;

    /// <exception cref="InvalidDataException">The declaration cannot be read.</exception>
    public static SchemaRow Read(RecordKey key, in EncodedRecord record) => new(
        KeyOf(key),
        RecordReader.TryFind(record, Declared, out var text) ? Schema.Declaration.Parse(Encoding.UTF8.GetString(new ValueReader(text).ReadText())) : null,
        RecordReader.TryFind(record, SeenAt, out var seen) ? new ValueReader(seen).ReadNumber() : 0)
    {
        Line = LineOf(record),
        Received = ReceivedIn(record),
        IsFirst = IsFirstIn(record),
        ValidationTime = RecordReader.TryFind(record, Time, out var time) ? new ValueReader(time).ReadNumber() : 0,
        ValidatedKeys = RecordReader.TryFind(record, Keys, out var keys)
            ? JsonSerializer.Deserialize<Dictionary<string, double>>(new ValueReader(keys).ReadText()) : null,
        ValidatedAt = RecordReader.TryFind(record, Validated, out var validated) ? new ValueReader(validated).ReadNumber() : 0,
    };

    /// <summary>The keys of the other kinds of relation, with which a row shares its name.</summary>
    public static IEnumerable<string> Namesakes(string key) =>
        key.Split('/', 2) is [var kind, var name] && Relations.Contains(kind) ? Relations.Where(other => other != kind).Select(other => $"{other}/{name}") : [];

    public static ReceivedVersions? ReceivedIn(in EncodedRecord record) =>
        RecordReader.TryFind(record, ReceivedTo, out var text) ? ReceivedVersions.Parse(Encoding.UTF8.GetString(new ValueReader(text).ReadText())) : null;

    public static bool IsFirstIn(in EncodedRecord record) => RecordReader.TryFind(record, First, out _);

    public static double LineOf(in EncodedRecord record) => RecordReader.TryFind(record, LineAt, out var line) ? new ValueReader(line).ReadNumber() : 0;

    /// <summary>The refusal of a row that has two lines.</summary>
    public static string DeclaredTwice(DatabaseName database, string key) =>
        $"Two clusters have declared '{database}{(key.Split('/', 2) is [_, var name] ? $".{name}" : "")}' by SQL, so they exchange nothing of '{database}': "
        + "save one's rows with pg_dump, and let its nodes join empty";

    /// <summary>The rows with which a transaction begins.</summary>
    public static IEnumerable<SchemaRow> Leading(IEnumerable<LocalWrite> writes) =>
        writes.TakeWhile(write => write.Table == HiddenTables.Schema).Select(write => Read(write.Key, write.Value));

    /// <summary>The tables whose declarations are among some changes.</summary>
    public static IEnumerable<TableName> TablesIn(IEnumerable<Change> changes) => changes.TakeWhile(change => change.Table == HiddenTables.Schema)
        .Select(change => new SchemaRow(KeyOf(change.Key), null).Table).OfType<string>().Select(table => new TableName(table));

    public static LocalWrite EndOf(string stage) => new SchemaRow(TableDeclaration.RowKeyOf(stage), null).ToWrite();

    /// <summary>Whether this proposal removes the rows of a table to which absent nodes may have written.</summary>
    public bool EndsEventualTable(DatabaseSchema stored) =>
        stored.Declared.GetValueOrDefault(Key) is TableDeclaration { Placement.IsByCluster: false, StagedAs: null } table
        && table.Life.Identity != (Declaration as TableDeclaration)?.Life.Identity;

    /// <summary>No node keeps the row of a stage that has ended, because its name never comes again.</summary>
    public LocalWrite ToWrite()
    {
        var record = new RecordBuilder(Shapes);
        record.SetText(HiddenTables.Key, Key);
        if (Declaration is not null) record.SetText(Declared, Declaration.ToText());
        if (Seen > 0) record.SetNumber(SeenAt, Seen);
        if (ValidatedAt > 0) record.SetNumber(Validated, ValidatedAt);
        if (ValidatedKeys is { Count: > 0 }) record.SetText(Keys, JsonSerializer.Serialize(ValidatedKeys));
        if (ValidationTime > 0) record.SetNumber(Time, ValidationTime);
        if (Received is not null) record.SetText(ReceivedTo, Received.ToText());
        if (Line > 0) record.SetNumber(LineAt, Line);
        if (IsFirst) record.SetNumber(First, 1);
        var mode = Declaration is null && Table is { } table && HiddenTables.IsStage(table) ? WriteMode.Delete : WriteMode.Put;
        return new LocalWrite(HiddenTables.Schema, KeyCodec.FromText(Key), mode, record.Build());
    }

    /// <summary>The condition that no row of a table has changed after a version.</summary>
    public static LocalWrite Unchanged(string table, double since) =>
        new SchemaRow(TableDeclaration.RowKeyOf(table), null, since).ToWrite() with { Mode = WriteMode.Check };
}
