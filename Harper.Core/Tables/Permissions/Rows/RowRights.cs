using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Permissions;

/// <summary>The rows of one table that one caller may use (ADR 26).</summary>
/// <param name="Read">The rows that exist for the caller.</param>
/// <param name="Write">What a row must meet beside that, before and after a write.</param>
internal sealed record RowRights(RowTest Read, RowTest Write)
{
    /// <summary>Null: the caller reads every row.</summary>
    public RowTest? Shown => Read == RowTest.Always ? null : Read;

    /// <summary>Equal on every node for the same rule with the same values; 0: there is none.</summary>
    public static ulong HashOf(RowTest? test) => test is null ? 0 : StableHash.Of(test.Write(new ByteBuilder(64)).Written);

    /// <summary>A message has no row, so rules and conditions judge its payload, with its topic as the key.</summary>
    public static EncodedRecord RecordOf(in Message message, RecordKey topic, TableDefinition table) =>
        WithKey(message.IsBare ? EncodedRecord.Empty : message.Payload, topic, table);

    public static EncodedRecord WithKey(in EncodedRecord values, RecordKey key, TableDefinition table)
    {
        var (value, builder) = (new RecordBuffer(key.Length + 16), new RecordBuilder(new ShapeCache(1)));
        KeyCodec.ToValue(key.Span, value);
        builder.AddAll(values);
        builder.Set(table.PrimaryKey, value.Written);
        return builder.Build();
    }

    public bool MayWrite(in EncodedRecord record) => Read.Passes(record) && Write.Passes(record);
}
