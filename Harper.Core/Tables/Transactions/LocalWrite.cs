using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Core.Transactions;

/// <summary>What a client asked for. The committer looks at the existing row, and decides whether to write and whether as a put or a patch.</summary>
public enum WriteMode : byte
{
    /// <summary>Put when there is no row, else skipped.</summary>
    Insert,

    /// <summary>Patch when there is a row, else skipped.</summary>
    Update,

    /// <summary>Patch when there is a row, else put.</summary>
    Upsert,

    /// <summary>Put, whatever is there (REST PUT).</summary>
    Put,

    /// <summary>Patch, whatever is there.</summary>
    Patch,

    /// <summary>Delete when there is a row, else skipped.</summary>
    Delete,

    /// <summary>Writes nothing: only its condition is judged.</summary>
    Check,

    /// <summary>A message, whatever is there.</summary>
    Publish,
}

/// <summary>Where the key of a write comes from.</summary>
internal enum KeyOrigin : byte
{
    /// <summary>From the client, or a GUID, which no record can have yet.</summary>
    Given,

    /// <summary>From this node's counter. Nobody knows the key before the commit, so another one may take its place.</summary>
    Counted,

    /// <summary>From this node's counter, and the caller has been told.</summary>
    Told,
}

/// <summary>How much of what a table declares has been done for a write before the writer gets it.</summary>
internal enum WriteSource : byte
{
    /// <summary>The writer gives it its defaults, and takes the actions of foreign keys.</summary>
    Client,

    /// <summary>It stands as it is, and its transaction has the writes of all actions. The writer only judges it.</summary>
    Complete,

    /// <summary>The action of a foreign key has made it, so no rule by row holds for it.</summary>
    Action,
}

/// <summary>Which times the committer must fill in at the end of a record that this node encoded (rule 7).</summary>
[Flags]
public enum TimeSlots : byte
{
    None = 0,

    /// <summary>
    /// A 9-byte float64 (<c>cb</c> and 8 bytes) for the updated time. It is the last value, or the last but one when <see cref="Created"/> is set.
    /// </summary>
    Updated = 1,

    /// <summary>A 9-byte float64 for the created time: always the last value. It is cut off when the write becomes a patch.</summary>
    Created = 2,

    /// <summary>The attribute of the updated time is declared as a date, so the slot is a date of 10 bytes (<c>d7 ff</c> and 8 bytes).</summary>
    UpdatedIsDate = 4,

    /// <summary>The attribute of the created time is declared as a date, so the slot is a date of 10 bytes.</summary>
    CreatedIsDate = 8,

    /// <summary>The slot of the created time holds a time that a load brought, which stays.</summary>
    CreatedIsGiven = 16,
}

/// <summary>One write of a local transaction. The request's thread encodes it against an immutable table definition.</summary>
/// <param name="Value">Its bytes must lie in an array that no other code reads, because the committer fills in the times there.</param>
public readonly record struct LocalWrite(
    TableName Table, RecordKey Key, WriteMode Mode, EncodedRecord Value, TimeSlots Slots = TimeSlots.None, double? ExpiresAt = null)
{
    private readonly OptionalTime _expiresAt = new(ExpiresAt);

    /// <summary>The five truths share a byte, and so do the two origins, because there is one of these for every record that is written.</summary>
    private readonly Traits _traits;

    private readonly byte _origins;

    [Flags]
    private enum Traits : byte { HasAdds = 1, HasRandomKey = 2, IsPartial = 4, HasOddKey = 8, MayDescribeBlobs = 16 }

    public double? ExpiresAt
    {
        get => _expiresAt.Value;
        init => _expiresAt = new OptionalTime(value);
    }

    /// <summary>Some of its attributes are increments.</summary>
    public bool HasAdds { get => Has(Traits.HasAdds); init => _traits = With(Traits.HasAdds, value); }

    /// <summary>Null: the write has no condition.</summary>
    public WriteCondition? Condition { get; init; }

    internal KeyOrigin KeyOrigin { get => (KeyOrigin)(_origins & 0x0F); init => _origins = (byte)((_origins & 0xF0) | (int)value); }

    internal WriteSource Source { get => (WriteSource)(_origins >> 4); init => _origins = (byte)((_origins & 0x0F) | ((int)value << 4)); }

    /// <summary>
    /// The <see cref="Schema.TableLife.Form"/> or <see cref="Schema.TableDeclaration.FormWithDefaults"/> for which its values were made; 0: it has none, or SQL
    /// has not declared the table.
    /// </summary>
    internal int Form { get; init; }

    /// <summary>The key is a GUID that was made for this write, so no node has a row under it.</summary>
    internal bool HasRandomKey { get => Has(Traits.HasRandomKey); init => _traits = With(Traits.HasRandomKey, value); }

    /// <summary>The upsert lacks required attributes, so it may change a record but not create one.</summary>
    internal bool IsPartial { get => Has(Traits.IsPartial); init => _traits = With(Traits.IsPartial, value); }

    /// <summary>No new record may have the key of this upsert, and only the holders know whether there is an old one.</summary>
    internal bool HasOddKey { get => Has(Traits.HasOddKey); init => _traits = With(Traits.HasOddKey, value); }

    /// <summary>Its values may hold what JSON shows in the place of a blob.</summary>
    internal bool MayDescribeBlobs { get => Has(Traits.MayDescribeBlobs); init => _traits = With(Traits.MayDescribeBlobs, value); }

    private bool Has(Traits trait) => (_traits & trait) != 0;

    private Traits With(Traits trait, bool isSet) => isSet ? _traits | trait : _traits & ~trait;
}
