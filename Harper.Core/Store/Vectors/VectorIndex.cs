using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Vectors;

/// <summary>
/// The sketches of the vectors of one attribute. They live in memory only and follow from the rows, however those were written. Searches build them and add
/// what has changed, in short steps, each from its own snapshot. Safe for any thread.
/// </summary>
internal sealed class VectorIndex(string attribute, VectorMeasure measure, VectorChanges changes)
{
    private const int RowsOfStep = 128;

    private readonly Lock _lock = new();
    private volatile Content? _content;

    /// <summary>How many rows the table had when its sketches found no room; 0: that has not happened.</summary>
    private long _tooMany;

    public string Attribute => attribute;

    public VectorMeasure Measure => measure;

    public long Bytes => _content?.Sketched.Bytes ?? 0;

    /// <summary>Works a little on the index for a view. True: there is more to do.</summary>
    /// <param name="commit">The view has every commit up to this one, and perhaps later ones.</param>
    /// <param name="ready">Set after the last step; null: the index cannot serve this view.</param>
    public bool Step(IReadView view, TableDefinition table, long commit, VectorRoom room, out Sketches? ready)
    {
        ready = null;
        var rows = view.Count(table, exact: false);
        lock (_lock)
        {
            if (changes.After(commit) is not { } position || (_tooMany > 0 && rows > _tooMany * 3 / 4)) return false;
            var content = _content ??= new Content(new SketchList(measure), position);
            var bytes = Bytes;
            if (!content.IsBuilt)
            {
                // An older snapshot lacks changes that nothing would bring later.
                if (position < content.Start) return false;
                Build(content, view, table);
            }
            else if (content.Sketched.IsOutgrown || content.Replaced > 64 + (rows / 3)) _content = null;
            else if (content.Position < position) CatchUp(content, view, table, position);
            else
            {
                if (changes.Read(position, long.MaxValue) is { } later)
                    ready = content.Sketched.With(later.ConvertAll(change => change.Key)) with { Stale = content.Replaced };
                return false;
            }
            if (Bytes <= bytes || room.Holds(this)) return true;
            (_content, _tooMany) = (null, Math.Max(1, rows));
            return false;
        }
    }

    private void Build(Content content, IReadView view, TableDefinition table)
    {
        using var rows = view.ScanRows(table, content.BuiltTo);
        for (var count = 1; rows.MoveNext(); count++)
        {
            content.Sketched.Add(rows.Key, TableVectors.ValueOf(rows.Row, attribute));
            if (!Threshold.VectorsOfStep.IsReached(count, RowsOfStep)) continue;
            content.BuiltTo = new RecordKey(rows.Key.Span.ToArray());
            return;
        }
        content.Sketched.Settle();
        content.IsBuilt = true;
    }

    private void CatchUp(Content content, IReadView view, TableDefinition table, long position)
    {
        if (changes.Read(content.Position, Math.Min(RowsOfStep, position - content.Position)) is not { } next)
        {
            _content = null;
            return;
        }
        foreach (var change in next.DistinctBy(change => change.Key))
            content.Sketched.Add(change.Key, TableVectors.ValueOf(view.ReadRow(table, change.Key), attribute));
        content.Replaced += next.Count(change => change.Replaces);
        content.Position += next.Count;
    }

    /// <param name="Start">The position among the changes at which the building began.</param>
    private sealed record Content(SketchList Sketched, long Start)
    {
        /// <summary>The changes before this position are sketched.</summary>
        public long Position { get; set; } = Start;

        public RecordKey? BuiltTo { get; set; }

        public bool IsBuilt { get; set; }

        /// <summary>How many sketches may be of vectors that are gone.</summary>
        public long Replaced { get; set; }
    }
}
