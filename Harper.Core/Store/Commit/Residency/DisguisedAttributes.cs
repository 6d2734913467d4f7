using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// The attributes of a spread table that have no type, and have had values which JSON shows as something else. Only the record tells whether a write sends
/// such a value back (<see cref="KeptValues"/>), so such a write needs a replica. Nodes tell each other what they have seen. Not stored. Safe for any thread.
/// </summary>
internal sealed class DisguisedAttributes
{
    private const int MostNames = 100;

    /// <summary>Stands for all attributes that find no room.</summary>
    private const string Others = "";

    private ImmutableSortedDictionary<string, Disguise> _known = Disguises.None;

    public ImmutableSortedDictionary<string, Disguise> Known => Volatile.Read(ref _known);

    public void Note(EncodedRecord stored, TableDefinition table)
    {
        try
        {
            for (var reader = new RecordReader(stored); reader.MoveNext();)
            {
                if (KeptValues.IsConverted(table.Find(reader.Name)) || !KeptValues.IsShownOtherwise(reader.Value)) continue;
                Add(reader.Name, KeptValues.DisguisesIn(reader.Value, isStored: true));
            }
        }
        catch (ValueFormatException)
        {
            // No read shows a value that cannot be read.
        }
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
