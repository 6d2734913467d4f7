using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations.Data;
using Harper.Core.BulkLoad;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>Encodes records as a write would, but writes nothing. So a load knows line by line what the table refuses before it begins.</summary>
internal sealed class RecordCheck(TableWrites writes, LoadArguments arguments)
{
    public const string Withheld = "does not fit (a node outside of a strict place keeps no reasons: send the record with 'insert' to hear it)";

    public DerivedColumns Derived { get; } = new();

    /// <summary>The job's row is a file of a node outside, so it must quote nothing.</summary>
    public bool Withholds { get; init; }

    /// <summary>The table, if it is still to be made.</summary>
    public TableDefinition? Planned { get; init; }

    /// <summary>Returns the batch without the records that the table refuses. The account names those.</summary>
    public RecordBatch Sift(RecordBatch batch, LoadAccount account)
    {
        foreach (var refused in batch.Refused) account.Refuse(Withholds ? refused with { Problem = Withheld } : refused);
        if (batch.Count == 0 || ProblemOf(batch.Json) is null) return batch with { Refused = [] };
        var good = new MemoryStream(batch.Json.Length);
        var lines = ImmutableArray.CreateBuilder<int>();
        var index = 0;
        foreach (var record in Records(batch.Json))
        {
            var line = batch.Lines[index++];
            var alone = new byte[record.Length + 2];
            (alone[0], alone[^1]) = ((byte)'[', (byte)']');
            record.CopyTo(alone.AsMemory(1));
            if (ProblemOf(alone) is { } problem)
            {
                account.Refuse(new RefusedLine(line, problem));
                continue;
            }
            good.WriteByte((byte)(lines.Count == 0 ? '[' : ','));
            good.Write(record.Span);
            lines.Add(line);
        }
        good.Write("]"u8);
        return lines.Count == 0 ? default(RecordBatch) with { Lines = [], Refused = [] } : new RecordBatch(good.ToArray(), lines.Count) { Lines = lines.DrainToImmutable() };
    }

    public WriteArguments ToWrite(ReadOnlyMemory<byte> records) => new(arguments.Database, arguments.Table, arguments.Mode, records, null)
    {
        Keys = arguments.Options.GenerateKeys ? null : KeyRequired.Instance,
    };

    private string? ProblemOf(ReadOnlyMemory<byte> records)
    {
        try
        {
            if (Planned is not null)
            {
                TableEncoder.Of(Planned).Read(records, arguments.Mode, null, PlaceholderKey.Instance, writes.NewList());
                return null;
            }
            var (list, database) = writes.Begin(arguments.Database, 400);
            list.Derived = Derived;
            writes.Add(ToWrite(records) with { Keys = arguments.Options.GenerateKeys ? PlaceholderKey.Instance : KeyRequired.Instance }, database, list);
            if (database.Engine.Catalog.Find(arguments.Table) is not { } table) return null;
            return WriteGuard.Of(table).SelectMany(guard => Enumerable.Range(0, list.Count).Select(at => guard.Foresee(table, list[at])))
                .FirstOrDefault(refusal => refusal is not null);
        }
        catch (OperationError refused) when (refused.Status is 400 or 413)
        {
            return Withholds ? Withheld : refused.Message;
        }
    }

    private static List<ReadOnlyMemory<byte>> Records(ReadOnlyMemory<byte> json)
    {
        var records = new List<ReadOnlyMemory<byte>>();
        var reader = new Utf8JsonReader(json.Span, new JsonReaderOptions { MaxDepth = OperationFields.MaxDepth });
        reader.Read();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            records.Add(json[start..(int)reader.BytesConsumed]);
        }
        return records;
    }

    /// <summary>Refuses records without a key: every further load of the same file would add them again.</summary>
    private sealed class KeyRequired : IKeySource
    {
        public static readonly KeyRequired Instance = new();

        public RecordKey Next() => throw OperationError.Bad("has no key: give it one, or say 'generate_keys': true for keys that are made up here");
    }

    /// <summary>A fixed key for checks, which would otherwise use up generated keys.</summary>
    private sealed class PlaceholderKey : IKeySource
    {
        public static readonly PlaceholderKey Instance = new();

        private static readonly RecordKey Key = KeyCodec.FromNumber(1);

        public RecordKey Next() => Key;
    }
}
