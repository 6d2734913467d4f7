using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps the complete surveys of a database in its store. What a row adds to one is written in the batch of that row, which is seldom anything. Earlier
/// versions ignore these entries, and their first commit removes the mark that makes them count, as for <see cref="DeclaredIndexing"/>.
/// </summary>
internal sealed class StoredSurveys
{
    private const int HeadBytes = 9;

    private readonly Dictionary<TableState, List<Stored>> _stored = [];

    /// <summary>The store has entries that do not count.</summary>
    private bool _hasLeftovers;

    /// <summary>The life of the database in which the surveys were last kept, as it is stored; null: there is none.</summary>
    public Guid? Mark { get; set; }

    public bool IsEmpty => _stored.Count == 0;

    /// <summary>Takes all surveys, or none if anything is doubtful. They are made anew then.</summary>
    public void Load(DatabaseState state)
    {
        using var cursor = state.Store.Cursor(Family.Meta);
        for (cursor.Seek([(byte)MetaKind.Survey]); !_hasLeftovers && cursor.Valid && MetaKeys.Kind(cursor.Key) == MetaKind.Survey;)
            _hasLeftovers = Mark != state.Positions.Incarnation || !TryRead(state, cursor);
        if (_hasLeftovers) _stored.Clear();
        foreach (var (table, all) in _stored)
            foreach (var stored in all) table.Surveys.Add(stored.Survey);
    }

    /// <summary>Follows the rows of a group. A table that is no longer whole on this node keeps no keys here, since these may have to leave it.</summary>
    public void Seal(CommitGroup group, TableState table)
    {
        if (_hasLeftovers) group.Batch.DeleteRange(Family.Meta, [(byte)MetaKind.Survey], [(byte)MetaKind.Survey + 1]);
        _hasLeftovers = false;
        if (table.Surveys.TakeNews() || group.SchemaChanged) Write(group.Batch, table);
    }

    private void Write(IStoreBatch batch, TableState table)
    {
        var wanted = table.IsDropped ? [] : table.Surveys.Complete(table.Definition);
        if (!_stored.Remove(table, out var kept) && wanted.Count == 0) return;
        foreach (var gone in (kept ??= []).FindAll(stored => !wanted.Remove(stored.Survey)))
        {
            batch.DeleteRange(Family.Meta, gone.Key, StoreKeys.After(gone.Key));
            kept.Remove(gone);
        }

        kept.AddRange(wanted.Select(survey => new Stored(table, survey)));
        foreach (var stored in kept) stored.Write(batch);
        if (kept.Count > 0) _stored.Add(table, kept);
    }

    /// <summary>Reads the head of a survey and the odd keys that follow it.</summary>
    private bool TryRead(DatabaseState state, IStoreCursor cursor)
    {
        var head = cursor.Key.ToArray();
        if (head.Length != HeadBytes || !MetaKeys.TryOpen(head, cursor.Value, out var value)) return false;
        var (table, id) = (state.ById.GetValueOrDefault(MetaKeys.First(head)), MetaKeys.Second(head));
        if (table?.Definition.Attributes.FirstOrDefault(one => one.Id == id) is not { } attribute) return false;
        var parser = new ByteParser(value);
        var (kinds, count, odd) = ((ValueKinds)parser.Number(), (int)parser.Number() - 1, new List<RecordKey>());
        for (cursor.Next(); cursor.Valid && cursor.Key.StartsWith(head); cursor.Next())
            if (MetaKeys.TryOpen(cursor.Key, cursor.Value, out _)) odd.Add(new RecordKey(cursor.Key[HeadBytes..].ToArray()));
        _stored.TryAdd(table, []);
        _stored[table].Add(new Stored(table, AttributeSurvey.Restored(attribute, kinds, count < 0 ? null : odd)) { Written = (kinds, count) });
        return count < 0 || odd.Count == count;
    }

    private sealed class Stored(TableState table, AttributeSurvey survey)
    {
        public AttributeSurvey Survey => survey;

        public byte[] Key { get; } =
            new ByteBuilder(HeadBytes).Byte((byte)MetaKind.Survey).UInt32((uint)table.Id).UInt32((uint)survey.Attribute.Id).Written.ToArray();

        /// <summary>What the store has: the kinds, and how many odd keys, or -1 for too many.</summary>
        public (ValueKinds Kinds, int Odd)? Written { get; set; }

        public void Write(IStoreBatch batch)
        {
            if (!AttributeSurvey.NeedsKeys(survey.Attribute, table.Definition)) survey.DropKeys();
            var (known, value) = (Math.Max(0, Written?.Odd ?? 0), new ByteBuilder(16));
            var added = survey.OddKeys(from: known);
            var now = (survey.Kinds, Odd: known + added?.Length ?? -1);
            if (Written == now) return;
            if (added is null && known > 0) batch.DeleteRange(Family.Meta, Key, StoreKeys.After(Key));
            foreach (var odd in added ?? []) MetaKeys.Put(batch, [.. Key, .. odd.Span], value.Clear());
            MetaKeys.Put(batch, Key, value.Clear().Number((int)now.Kinds).Number(now.Odd + 1));
            Written = now;
        }
    }
}
