using System.Buffers;
using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>Finds the records that do not follow the rules which a deployment has changed. They stay, so their owner must hear of them.</summary>
internal static class SchemaFit
{
    /// <summary>A deployment waits for the look, so it does not read all of a large table.</summary>
    private const int MaxRecords = 200_000;

    /// <summary>A warning for each attribute with such records.</summary>
    public static List<string> Review(IReadView view, TableDefinition before, TableDefinition after)
    {
        List<string> warnings = [.. KeysOfFormerType(view, before, after)];
        var nested = before.NestedTypes == after.NestedTypes ? null : FieldType.Of(after);
        var changed = after.Attributes.Where(attribute => nested?.ContainsKey(attribute.Name) == true || IsStricter(before, after, attribute))
            .Where(attribute => !attribute.IsPrimaryKey && attribute.Assigned is AssignedTime.None or AssignedTime.ExpiresAt).ToList();
        if (changed.Count == 0) return warnings;
        var policy = new TablePolicy(after);
        var found = new (int Count, string Example)[changed.Count];
        var seen = 0;
        using var records = view.Scan(after);
        for (; seen < MaxRecords && records.MoveNext(); seen++)
        {
            for (var i = 0; i < found.Length; i++)
            {
                if (ProblemOf(policy, changed[i], records.Current.Record) is not { } problem) continue;
                if (found[i].Count++ == 0) found[i].Example = $"{WriteRefusals.TextOf(records.Current.Key)}: {problem}";
            }
        }
        var isCut = seen == MaxRecords && records.MoveNext();
        warnings.AddRange(
            changed.Zip(found).Where(pair => pair.Second.Count > 0).Select(pair =>
                $"{view.Catalog.Database}.{after.Name}.{pair.First.Name}: {pair.Second.Count} {(pair.Second.Count == 1 ? "record does" : "records do")} "
                + $"not follow the schema ({pair.Second.Example}). Such records stay as they are: "
                + "in each, update the field with a value that follows it"));
        var unsure = changed.Where(attribute => before.Find(attribute.Name) is not null || !attribute.Nullable).Select(attribute => attribute.Name).ToList();
        if (!after.Allows(TableFeature.SchemaCheck) && unsure.Count > 0)
            warnings.Add($"{view.Catalog.Database}.{after.Name}: only the records that this node holds were compared "
                + $"with the new rules for {string.Join(", ", unsure)}");
        if (isCut && unsure.Count > 0)
            warnings.Add($"{view.Catalog.Database}.{after.Name}: only the first {MaxRecords} records were compared "
                + $"with the new rules for {string.Join(", ", unsure)}");
        return warnings;
    }

    private static IEnumerable<string> KeysOfFormerType(IReadView view, TableDefinition before, TableDefinition after)
    {
        if (KindOfKeys(before) != KindOfKeys(after) && KeyOfFormerType(view, after) is { } key)
            yield return $"{view.Catalog.Database}.{after.Name}.{after.PrimaryKey}: records have a {(KindOfKeys(after) == ValueKind.Text ? "number" : "text")} "
                + $"as their key ({WriteRefusals.TextOf(key)}). Their ids still find them, but they stand apart in the order of keys: delete each, and insert it again";
    }

    private static ValueKind? KindOfKeys(TableDefinition table) =>
        TypedValue.IsNumber(table.KeyType) ? ValueKind.Number : table.KeyType is "ID" or "String" ? ValueKind.Text : null;

    private static RecordKey? KeyOfFormerType(IReadView view, TableDefinition table)
    {
        if (KindOfKeys(table) is not { } kind) return null;

        // Numbers come before texts, so the key at one end tells.
        using var records = view.Scan(table, descending: kind == ValueKind.Number);
        return records.MoveNext() && (records.Current.Key.Span[0] < TableState.FirstOfText) != (kind == ValueKind.Number)
            ? new RecordKey(records.Current.Key.Span.ToArray()) : (RecordKey?)null;
    }

    private static bool HasNewType(AttributeDefinition? old, AttributeDefinition attribute) =>
        attribute.Type is not (null or "Any") && (attribute.Type, attribute.Elements, attribute.Column) != (old?.Type, old?.Elements, old?.Column);

    private static bool IsStricter(TableDefinition before, TableDefinition after, AttributeDefinition attribute)
    {
        var old = before.Find(attribute.Name);
        if (attribute.HasLeft) return after.Sealed && (!before.Sealed || old?.HasLeft != true) && after.Derived.Find(attribute.Name) is null;
        return (!attribute.Nullable && old?.Nullable != false) || HasNewType(old, attribute);
    }

    /// <summary>Writes the stored value as a client would. It follows the rules if it is taken, and comes out as it is.</summary>
    private static string? ProblemOf(TablePolicy policy, AttributeDefinition attribute, in EncodedRecord record)
    {
        if (!RecordReader.TryFind(record, attribute.Name, out var value) || new ValueReader(value).Kind == ValueKind.Undefined)
            return attribute.Nullable ? null : AttributeCheck.RequiredProblem(attribute.Name);
        if (PartialRow.IsElsewhere(value)) return null;
        var text = new ArrayBufferWriter<byte>(value.Length + 16);
        using (var writer = new Utf8JsonWriter(text, new JsonWriterOptions { Encoder = ExactValue.EncoderWithBlobs }))
            JsonRecordWriter.WriteValue(value, writer);
        var json = new Utf8JsonReader(text.WrittenSpan);
        json.Read();
        var written = new RecordBuffer(value.Length + 16);
        TablePolicy.Begin();
        policy.Write(attribute.Name, ref json, written);
        return TablePolicy.FirstProblem ?? (Canonical(value).SequenceEqual(Canonical(written.Written)) ? null : "its value is of the former type");
    }

    private static ReadOnlySpan<byte> Canonical(ReadOnlySpan<byte> value)
    {
        var canonical = new ArrayBufferWriter<byte>(value.Length + 16);
        CanonicalValue.Append(value, canonical);
        return canonical.WrittenSpan;
    }
}
