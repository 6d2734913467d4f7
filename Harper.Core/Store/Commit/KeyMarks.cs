using Harper.Core.Keys;
using Harper.Core.Storage.Layout;
using static Harper.Core.Schema.UsedKeys;

namespace Harper.Core.Commit;

/// <summary>
/// The greatest keys that this node has generated for a table, so that it generates none of them again after their records are gone. There is one for each
/// range that the node has had. Only the committer changes them; any thread may read.
/// </summary>
internal sealed class KeyMarks
{
    private volatile double[] _marks = [];

    /// <summary>The marks differ from the stored ones.</summary>
    public bool HaveMoved { get; private set; }

    public IReadOnlyList<double> All => _marks;

    /// <summary>The mark of the range that has this key; 0: there is none.</summary>
    public double Of(double key) => Array.Find(_marks, mark => RangeOf(mark) == RangeOf(key));

    public void Note(RecordKey generated)
    {
        var (key, marks) = (OrderedNumber.Read(generated.Span), _marks);
        HaveMoved = true;
        for (var i = 0; i < marks.Length; i++)
        {
            if (RangeOf(marks[i]) != RangeOf(key)) continue;
            Volatile.Write(ref marks[i], Math.Max(marks[i], key));
            return;
        }

        _marks = [.. marks, key];
    }

    public void Write(ByteBuilder to)
    {
        foreach (var mark in _marks) to.Double(mark);
        HaveMoved = false;
    }

    public void Read(ref ByteParser parser)
    {
        while (parser.Left > 0) _marks = [.. _marks, parser.Double()];
    }
}
