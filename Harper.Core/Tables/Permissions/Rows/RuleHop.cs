using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Permissions;

/// <summary>
/// One relationship as a rule follows it. A <em>link</em> is a value that both records have. Only an attribute that is declared as a list links by its
/// elements, or a writer could name another's team beside its own.
/// </summary>
/// <param name="TakesDigits">The types say that 7 and "7" name the same record.</param>
internal sealed record RuleHop(string From, bool FromIsList, TableName Table, string To, bool ToIsList, bool TakesDigits)
{
    private const CoercionRules Digits = CoercionRules.TextAsNumber | CoercionRules.NumberAsText;

    public static RuleHop Of(Relationship relationship, TableDefinition owner, TableDefinition other)
    {
        var (from, to) = (relationship.From ?? owner.PrimaryKey, relationship.To ?? other.PrimaryKey);
        var (one, two) = (owner.Find(from), other.Find(to));
        var takesDigits = IsTypedKey(one) || IsTypedKey(two) || ((one?.Elements ?? one?.Type) == "ID" && (two?.Elements ?? two?.Type) == "ID");
        return new(from, IsList(one), other.Name, to, IsList(two), takesDigits);

        static bool IsTypedKey(AttributeDefinition? attribute) => attribute is { IsPrimaryKey: true, Type: not (null or "Any") };

        static bool IsList(AttributeDefinition? attribute) => attribute is { IsPrimaryKey: false, Type: AttributeTypes.Array };
    }

    public static RuleHop Read(ref ByteParser from) =>
        new(from.Name(), from.Byte() != 0, new TableName(from.Name()), from.Name(), from.Byte() != 0, from.Byte() != 0);

    public ByteBuilder Write(ByteBuilder to) =>
        to.Text(From).Byte(ByteOf(FromIsList)).Text(Table.Value).Text(To).Byte(ByteOf(ToIsList)).Byte(ByteOf(TakesDigits));

    /// <summary>The same relationship, from the other table to that of its owner.</summary>
    public RuleHop BackTo(TableName owner) => new(To, ToIsList, owner, From, FromIsList, TakesDigits);

    /// <summary>The links of a record at which the relationship begins.</summary>
    public List<byte[]> LinksOfOwner(in EncodedRecord owner) => LinksOf(owner, From, FromIsList);

    public List<byte[]> LinksOfRelated(in EncodedRecord related) => LinksOf(related, To, ToIsList);

    public RowTest.Comparison OwnersOf(byte[] link) => new(From, FromIsList ? RuleOperator.Has : RuleOperator.Equal, link);

    public RowTest.Comparison RelatedBy(byte[] link) => new(To, ToIsList ? RuleOperator.Has : RuleOperator.Equal, link);

    /// <summary>Why the relationship cannot be followed into the table; null: it can.</summary>
    /// <param name="other">Null: there is no such table.</param>
    public string? FaultIn(TableDefinition? other) =>
        other is null ? Exclusions.WordsOf(TableFeature.RuleIntoMissingTable, Table.Value)
        : other.Refuses(TableFeature.RuleIntoTable) ?? (IsFound(other, To) ? null : NeedsIndex(other, To));

    /// <summary>Whether records are found by the attribute without a scan.</summary>
    public static bool IsFound(TableDefinition table, string attribute) =>
        attribute == table.PrimaryKey || table.WithAllIndexes.Find(attribute) is { Indexed: true };

    public static string NeedsIndex(TableDefinition table, string attribute) =>
        $"{table.Name}.{attribute} needs @indexed, because the rule finds records by it";

    private static byte ByteOf(bool flag) => flag ? (byte)1 : (byte)0;

    private List<byte[]> LinksOf(in EncodedRecord record, string attribute, bool isList)
    {
        var links = new List<byte[]>(1);
        if (!RecordReader.TryFind(record, attribute, out var value)) return links;
        var reader = new ValueReader(value);
        for (var left = isList && reader.Kind == ValueKind.Array ? reader.ReadArray() : 1; left > 0; left--)
        {
            if (reader.Kind is not (ValueKind.Text or ValueKind.Number or ValueKind.BigInteger or ValueKind.Date or ValueKind.Boolean))
            {
                reader.Skip();
                continue;
            }
            var link = reader.ReadRaw();
            links.Add(link.ToArray());
            foreach (var other in TakesDigits ? Coercion.Equivalents(link, null, Digits) : [])
                if (!other.IsAmbiguous) links.Add(other.Value);
        }
        return links;
    }
}
