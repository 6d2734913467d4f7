using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Conflicts;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Buckets;

/// <summary>Says how the records of a past table can be written under the schema of today.</summary>
internal sealed class PastRecords(TableDefinition then, TableDefinition now)
{
    private readonly ShapeCache _shapes = new();

    /// <summary>The values of a dropped attribute stay in the rows, and to write one would bring the attribute back.</summary>
    public static bool IsDropped(TableDefinition table, string name) => !table.SchemaDefined && table.Find(name) is null
        && name != Placement.Attribute && !(DynamicAttributes.WasFull(table) && DynamicAttributes.IsUnlisted(table, name));

    public static ImmutableArray<string> WrittenOf(TableDefinition table, EncodedRecord record) =>
        [.. record.Shape.Names.Where(name => (ConflictRule.IsWritten(table, name) || IsPlainTime(table, name)) && !IsDropped(table, name))];

    /// <summary>The record as a client would send it.</summary>
    public ReadOnlyMemory<byte> JsonOf(EncodedRecord record)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = ExactValue.EncoderWithBlobs }))
            JsonRecordWriter.Write(record, new JsonSelection([.. WrittenOf(then, record)], absentAsNull: false), json);
        return bytes.WrittenMemory;
    }

    /// <summary>Whether it has a value such as "01067" in what has become an Int. The table keeps such values, so they come back as they were.</summary>
    public bool HasFormerValues(EncodedRecord record) => StoredTypes.Of(now).ByName.Any(attribute =>
        attribute.Key != now.PrimaryKey && RecordReader.TryFind(record, attribute.Key, out var value) && DeclaredForm.Differs(value, attribute.Value));

    /// <summary>The newer rules that a record breaks; null: none. A rule that it broke already at its moment is no reason to keep it away.</summary>
    public string? ObjectionTo(VisibleRecord record) =>
        ProblemsOf(now, record) is [_, ..] problems && problems.Except(ProblemsOf(then, record)).ToList() is [_, ..] newer ? string.Join(". ", newer) : null;

    /// <summary>Under a schema that assigns no times, their usual names are names like any other.</summary>
    private static bool IsPlainTime(TableDefinition table, string name) => name is CreateTableArguments.CreatedTime or CreateTableArguments.UpdatedTime
        && table.SchemaDefined && table.Find(name)?.Assigned is null or AssignedTime.None;

    private string[] ProblemsOf(TableDefinition table, VisibleRecord record)
    {
        try
        {
            // The key is given, so no source of keys is asked.
            var writes = new WriteList(int.MaxValue, long.MaxValue);
            TableEncoder.Of(table).Read(JsonOf(InDeclaredForm(table, record.Record)), new KeyName(record.Key), WriteMode.Put, keys: null!, writes);
            return [];
        }
        catch (OperationError refused)
        {
            return refused.Message.Split(". ");
        }
    }

    private EncodedRecord InDeclaredForm(TableDefinition table, EncodedRecord record)
    {
        foreach (var (name, type) in StoredTypes.Of(table).ByName)
        {
            if (!RecordReader.TryFindMemory(record, name, out var value) || !DeclaredForm.Differs(value.Span, type)) continue;
            var builder = new RecordBuilder(_shapes);
            builder.AddAll(record);
            builder.Set(name, DeclaredForm.Of(value, type).Span);
            record = builder.Build();
        }

        return record;
    }
}
