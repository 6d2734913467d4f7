using Harper.Core.Keys;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Reads records by the keys that clients name.</summary>
public static class NamedReading
{
    /// <summary>Reads the named record: under its key, or else under another form of the same key (<see cref="KeyName"/>).</summary>
    public static bool TryRead(this IReadView view, TableDefinition table, in KeyName name, out VisibleRecord record)
    {
        if (view.TryRead(table, name.Key, out record)) return true;
        foreach (var other in table.OtherKeysOf(name))
            if (view.TryRead(table, other.Key, out record) && other.Fits(record.Record, table.PrimaryKey)) return true;
        record = default;
        return false;
    }

    /// <summary>Whether a key is a text that begins as a number does.</summary>
    internal static bool HasSpelledKeys(this IReadView view, TableDefinition table)
    {
        using var records = view.Scan(table, after: KeyCodec.FromText(","));
        return records.MoveNext() && records.Current.Key.Span[0] <= '9';
    }
}
