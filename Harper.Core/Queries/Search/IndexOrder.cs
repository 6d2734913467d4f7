using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>The order that a search takes from an index.</summary>
/// <param name="Terms">The same order for a sort in memory.</param>
/// <param name="KeysDescend">Whether records with the same value are wanted with the greatest key first.</param>
internal sealed record WantedOrder(AttributeDefinition Attribute, ImmutableArray<SortTerm> Terms, bool KeysDescend)
{
    /// <summary>Further terms order the records with the same value.</summary>
    public bool SortsTies { get; init; }
}

/// <summary>
/// Brings the records of an index scan into the order that a sort in memory gives. The index has that order, except for three kinds of records, which wait
/// here: texts that the index cannot tell apart, lists and objects, and in a spread table records with the same value whose keys run the other way. The caller
/// moves this cursor, adds the records that match, and takes all that are ready before it moves again.
/// </summary>
/// <param name="newSort">Makes a sort by <see cref="WantedOrder.Terms"/>.</param>
internal sealed class IndexOrder(IReadView view, SearchPlan plan, WantedOrder order, Func<SearchSort> newSort) : IRecordCursor
{
    /// <summary>More records with one value do not wait: a second scan gives them in the other direction.</summary>
    private const int MostTies = 64;

    private readonly IRecordCursor _scan = SearchCursor.Open(view, plan);
    private readonly Queue<VisibleRecord> _ready = new();
    private IRecordCursor? _secondScan;
    private SearchSort? _others;
    private Run? _run;

    public VisibleRecord Current => (_secondScan ?? _scan).Current;

    /// <summary>The memory of the records that wait.</summary>
    public long Bytes => (_others?.Bytes ?? 0) + (_run?.Records?.Bytes ?? 0);

    public bool HasEnded { get; private set; }

    public bool MoveNext()
    {
        if (_secondScan?.MoveNext() == true) return true;
        _secondScan?.Dispose();
        _secondScan = null;
        return _scan.MoveNext();
    }

    public bool TryTake(out VisibleRecord record) => _ready.TryDequeue(out record);

    public void Add(in VisibleRecord record)
    {
        var value = RecordReader.TryFind(record.Record, order.Attribute.Name, out var found) ? found : AttributePath.Undefined;
        switch (SortPlaces.Of(value))
        {
            case SortPlace.Single when _secondScan is null:
                AddSingle(record, value);
                break;
            case SortPlace.Single:
                _ready.Enqueue(record);
                break;
            case SortPlace.Other when _secondScan is null:
                (_others ??= newSort()).Add(record);
                break;
            case SortPlace.Missing:
                ReleaseAll();
                _ready.Enqueue(record);
                break;
        }
    }

    /// <summary>Called when the scan has no more records.</summary>
    public void End()
    {
        ReleaseAll();
        HasEnded = true;
    }

    public void Dispose()
    {
        _secondScan?.Dispose();
        _scan.Dispose();
    }

    private void AddSingle(in VisibleRecord record, ReadOnlySpan<byte> value)
    {
        var beginning = UnsureBeginning(value, out var isUnsure);
        var goesOn = _run?.IsUnsure == isUnsure && (isUnsure ? beginning.SequenceEqual(_run.Name) : ValueComparison.Compare(value, _run.Name) == 0);
        if (!goesOn) ReleaseRun();
        if (!isUnsure && !order.SortsTies && (plan.TurnsTies || plan.Descending == order.KeysDescend))
        {
            _ready.Enqueue(record);
            return;
        }

        _run ??= new Run((isUnsure ? beginning : value).ToArray(), isUnsure) { Records = newSort() };
        _run.Records?.Add(record);
        if (isUnsure || order.SortsTies || _run.Records is null || !Threshold.SortedTies.IsReached(++_run.Count, MostTies)) return;
        _run.Records = null;
        var key = SearchOperand.Of(value, null).IndexKey;
        var ties = new AccessPath.IndexScan(order.Attribute, new IndexRange(key, true, key, true));
        _secondScan = SearchCursor.Open(view, plan with { Path = ties, Descending = order.KeysDescend });
    }

    /// <summary>The part of a text up to which the index orders it rightly, if that is not all of it.</summary>
    private static ReadOnlySpan<byte> UnsureBeginning(ReadOnlySpan<byte> value, out bool isUnsure)
    {
        var reader = new ValueReader(value);
        var text = reader.Kind == ValueKind.Text ? reader.ReadText() : default;
        var beginning = text[..Math.Min(text.Length, AttributeSurvey.SureTextBytes)];
        var control = OrderedText.FirstEscaped(beginning);
        isUnsure = control >= 0 || beginning.Length == AttributeSurvey.SureTextBytes;
        return control >= 0 ? beginning[..control] : beginning;
    }

    private void ReleaseRun()
    {
        Release(_run?.Records);
        _run = null;
    }

    private void ReleaseAll()
    {
        ReleaseRun();
        Release(_others);
        _others = null;
    }

    private void Release(SearchSort? sort)
    {
        foreach (var record in sort?.InOrder() ?? []) _ready.Enqueue(record);
    }

    /// <summary>Records that follow each other in the index, and are to be sorted among themselves.</summary>
    /// <param name="Name">The beginning of their texts if the index is unsure of them, and otherwise their value.</param>
    private sealed record Run(byte[] Name, bool IsUnsure)
    {
        /// <summary>Null: the second scan gives them.</summary>
        public SearchSort? Records { get; set; }

        public long Count { get; set; }
    }
}
