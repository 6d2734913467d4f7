using System.Collections.Immutable;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>Asks for the next values of a sequence together with the locks of an INSERT (ADR 50).</summary>
/// <param name="Id">The leader draws nothing if the sequence of this name has another id by now.</param>
/// <param name="KeyType">Set if the values become primary keys of the table, whose rows the leader then locks.</param>
internal sealed record SequenceDraw(string Name, string Id, int Count, TableName Table, string? KeyType)
{
    public const int MaxCount = 256;

    public ImmutableArray<WantedLock> KeyLocks(DatabaseName database, IEnumerable<long> values) => KeyType is null ? [] :
    [
        .. from value in values
           let key = KeyName.Of(SequenceCounter.Encode(value).AsSpan(), KeyType).Key
           select WantedLock.OfRow(database, Table, key, LockMode.ForUpdate),
    ];

    public void WriteTo(ByteBuilder to) => to.Text(Name).Text(Id).Number(Count).Text(Table.Value).Text(KeyType);

    public static SequenceDraw Read(ref ByteParser parser) =>
        new(parser.Name(), parser.Name(), parser.Index(MaxCount + 1), new TableName(parser.Name()), parser.Text());
}
