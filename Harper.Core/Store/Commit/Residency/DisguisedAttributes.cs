using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// The attributes of a spread table that have had values which JSON shows as something else. Without a type, only the record tells whether a write sends
/// such a value back (<see cref="KeptValues"/>), so such a write needs a replica. Nodes tell each other what they have seen. Safe for any thread.
/// </summary>
internal sealed class DisguisedAttributes
{
    private const int MostNames = 100;

    /// <summary>Stands for all attributes that find no room.</summary>
    private const string Others = "";

    private ImmutableSortedDictionary<string, Disguise> _known = Disguises.None, _stored = Disguises.None;
    private bool _isSearchStored;

    public ImmutableSortedDictionary<string, Disguise> Known => Volatile.Read(ref _known);

    /// <summary>The rows have been noted that were stored before the table was spread, or by an earlier version.</summary>
    public bool IsSearched { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public bool IsStored => Volatile.Read(ref _stored) == Known && Volatile.Read(ref _isSearchStored) == IsSearched;

    /// <summary>Takes what <see cref="Store"/> has written. Earlier versions ignore that entry.</summary>
    public void Load(ReadOnlySpan<byte> stored)
    {
        var from = new StoredReader(stored.ToArray());
        IsSearched = _isSearchStored = from.Byte() != 0;
        _known = _stored = Disguises.ReadRest(ref from);
    }

    /// <summary>Only the committer may call this.</summary>
    public void Store(IStoreBatch batch, int table)
    {
        if (IsStored) return;
        var (key, value) = (new ByteBuilder(8), new ByteBuilder(64));
        (_isSearchStored, _stored) = (IsSearched, Known);
        Disguises.Write(new StoredWriter(value.Byte(_isSearchStored ? (byte)1 : (byte)0)), _stored);
        MetaKeys.Write(key, MetaKind.Disguised, table);
        MetaKeys.Put(batch, key.Written, value);
    }

    /// <summary>Attributes with a type are noted too, because their declaration may go.</summary>
    public void Note(EncodedRecord stored)
    {
        try
        {
            for (var reader = new RecordReader(stored); reader.MoveNext();)
                if (KeptValues.IsShownOtherwise(reader.Value)) Add(reader.Name, KeptValues.DisguisesIn(reader.Value, isStored: true));
        }
        catch (ValueFormatException)
        {
            // No read shows a value that cannot be read.
        }
    }

    /// <summary>The same for the rows of a column that another node has sent.</summary>
    public void Note(string attribute, Reading.BlockColumn column, int rows)
    {
        if (column is Reading.NumberColumn { IsDates: true }) Add(attribute, Disguise.DateText);
        for (var row = 0; column is Reading.StoredColumn stored && row < rows; row++)
            if (KeptValues.IsShownOtherwise(stored[row].Span)) Add(attribute, KeptValues.DisguisesIn(stored[row].Span, isStored: true));
    }

    public void Add(string attribute, Disguise disguises)
    {
        var name = Known.Count < MostNames || Known.ContainsKey(attribute) ? attribute : Others;
        if (!Known.GetValueOrDefault(name).HasFlag(disguises))
            ImmutableInterlocked.Update(ref _known, known => known.SetItem(name, known.GetValueOrDefault(name) | disguises));
    }

    /// <summary>An attribute in which the write may send back what a read has shown; null: there is none.</summary>
    public string? SentBackIn(in LocalWrite write, TableDefinition table)
    {
        var known = Known;
        if (known.IsEmpty || write.KeyOrigin != KeyOrigin.Given) return null;
        if (write.Mode is not (WriteMode.Put or WriteMode.Patch or WriteMode.Update or WriteMode.Upsert)) return null;
        for (var reader = new RecordReader(write.Value); reader.MoveNext();)
        {
            var stored = known.GetValueOrDefault(reader.Name, known.GetValueOrDefault(Others));
            if (stored == Disguise.None || reader.Name == table.PrimaryKey || KeptValues.IsConverted(table.Find(reader.Name))) continue;
            if (!Counter.TryReadAdd(reader.Value, out _) && (stored & KeptValues.DisguisesIn(reader.Value, isStored: false)) != 0) return reader.Name;
        }

        return null;
    }
}
