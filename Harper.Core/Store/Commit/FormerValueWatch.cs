using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps the <see cref="FormerValues"/> of one table true. After a change of type it looks through the rows, and it sees each row that is written, because a
/// peer may still send old values. Only the committer uses it.
/// </summary>
internal sealed class FormerValueWatch(TableState table)
{
    /// <summary>Writes wait while a look goes on.</summary>
    private const int RowsOfLook = 4000, BytesOfLook = 4 << 20;

    /// <summary>For each attribute in doubt, the key before which all its values fit. It stays at the first that does not, until that is updated.</summary>
    private readonly Dictionary<string, byte[]> _from = new(StringComparer.Ordinal);

    private TableDefinition _definition = table.Definition;
    private FormerValues _now = FormerValues.None;

    /// <summary>The <see cref="StoredTypes.Hash"/> under which the stored findings were made. An earlier version may have changed a type since.</summary>
    private ulong _storedUnder;

    private WatchedShape? _last;

    /// <summary>As of the last commit.</summary>
    public FormerValues Shown { get; private set; } = FormerValues.None;

    private StoredTypes Types { get => field ??= StoredTypes.Of(_definition); set; }

    /// <summary>Answers 1 while more rows are to be looked at.</summary>
    public static CommitResult Resolve(CommitGroup group, CommitRequest.LookForFormerValues request) =>
        new CommitResult.Maintained(group.State.Tables.GetValueOrDefault(request.Table)?.FormerValues?.Look(group.State.Store) == true ? 1 : 0);

    public static CommitResult Resolve(CommitGroup group, CommitRequest.HearOfFormerValues request)
    {
        if (group.State.Tables.GetValueOrDefault(request.Table)?.FormerValues is { } watch && watch.Types.Hash == request.Types)
            watch.Hear(request);
        return new CommitResult.Maintained(0);
    }

    public void Load(ReadOnlySpan<byte> stored) => (_storedUnder, _now) = (BitConverter.ToUInt64(stored), FormerValues.Read(stored[sizeof(ulong)..].ToArray()));

    /// <summary>Rows that an earlier version has written are looked through once, because it did not watch.</summary>
    public void Open()
    {
        if (_storedUnder != Types.Hash) _now = FormerValues.None with { OnPeers = _now.OnPeers, IsUnsearched = true };
        foreach (var name in Types.ByName.Keys.Where(name => Watched(name) is not null && (_now.IsUnsearched || _now.Here.Contains(name))))
            _from[name] = [];
        Shown = _now;
    }

    /// <summary>Follows a new definition, before the rows of its group are noted. A small table is looked through at once.</summary>
    public void Follow(IOrderedStore store)
    {
        var before = Types;
        (_definition, Types, _last) = (table.Definition, StoredTypes.Of(table.Definition), null);
        var changed = Types.ChangedSince(before).ToList();
        var gone = _from.Keys.Union(_now.Here).Where(name => !Types.ByName.ContainsKey(name)).ToList();
        if (changed.Count + gone.Count == 0) return;
        gone.ForEach(name => _from.Remove(name));
        changed.ForEach(name => _from[name] = []);
        var onPeers = _definition.Allows(TableFeature.IndexAlone) ? _now.OnPeers : _now.OnPeers.Union(changed);
        _now = _now with { Here = _now.Here.Union(changed).Except(gone), Seen = _now.Seen.Except(changed).Except(gone), OnPeers = onPeers };
        Look(store);
    }

    public void Note(RecordKey key, Row? row)
    {
        if (Types.ByName.Count == 0 || row is not { Exists: true } || NamesIn(key, row) is not { } names) return;
        foreach (var name in names)
            See(name, _from.TryGetValue(name, out var from) && key.Span.SequenceCompareTo(from) >= 0 ? from : key.Span.ToArray());
    }

    /// <summary>Stores what has changed, and lets readers see it with the rows of the group.</summary>
    public void Seal(CommitGroup group)
    {
        if (!ReferenceEquals(_now, Shown) && _now.IsSame(Shown)) _now = Shown;
        if (ReferenceEquals(_now, Shown) && (table.IsDropped || _storedUnder == Types.Hash)) return;
        group.SchemaChanged |= !ReferenceEquals(_now, Shown);
        (Shown, _storedUnder) = (_now, Types.Hash);
        var (key, value) = (new ByteBuilder(8), new ByteBuilder(64));
        Shown.Write(new StoredWriter(value.Bytes(BitConverter.GetBytes(_storedUnder))));
        MetaKeys.Write(key, MetaKind.FormerValues, table.Id);
        MetaKeys.Put(group.Batch, key.Written, value);
    }

    private void Hear(CommitRequest.HearOfFormerValues request)
    {
        _now = _now with { OnPeers = request.OnPeers };
        table.MarkDirty();
    }

    /// <summary>Goes on from each place at which attributes stand. True: there are more rows to look at.</summary>
    private bool Look(IOrderedStore store)
    {
        table.MarkDirty();
        var hasMore = false;
        try
        {
            foreach (var same in _from.GroupBy(each => new RecordKey(each.Value), each => each.Key).ToList()) hasMore |= Look(store, same.Key, [.. same]);
        }
        catch (StoreException)
        {
            // A damaged row must not stop all writes. The attributes stay in doubt, and whoever reads the row hears of the damage.
            return false;
        }

        if (!hasMore && _now.IsUnsearched) _now = _now with { IsUnsearched = false };
        return hasMore;
    }

    private bool Look(IOrderedStore store, RecordKey from, HashSet<string> open)
    {
        var (prefix, rows, bytes) = (StoreKeys.Table(table.Id), 0, 0);
        using var cursor = store.Cursor(Family.Rows);
        for (cursor.Seek([.. prefix, .. from.Span]); open.Count > 0 && cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            var key = cursor.Key[StoreKeys.TablePrefix..].ToArray();
            if (rows++ == RowsOfLook || bytes > BytesOfLook)
            {
                foreach (var name in open) _from[name] = key;
                return true;
            }

            bytes += cursor.Value.Length;
            if (RowCodec.Read(cursor.Value.ToArray(), table.Shapes) is not { Exists: true } row) continue;
            foreach (var name in NamesIn(new RecordKey(key), row)?.Where(open.Remove) ?? []) See(name, key);
        }

        foreach (var name in open) _from.Remove(name);
        if (open.Count > 0) _now = _now with { Here = _now.Here.Except(open), Seen = _now.Seen.Except(open) };
        return false;
    }

    /// <summary>Numbers in an ID are no fault that anybody will mend, so no look waits for them to go.</summary>
    private void See(string name, byte[] from)
    {
        table.MarkDirty();
        if (Types.ByName[name].Name == "ID") _from.Remove(name);
        else _from[name] = from;
        if (!_now.Seen.Contains(name)) (_now, _last) = (_now with { Here = _now.Here.Add(name), Seen = _now.Seen.Add(name) }, null);
    }

    /// <summary>The attributes of a row that have a value of a former type; null: none has.</summary>
    private List<string>? NamesIn(RecordKey key, Row row)
    {
        if (_last is not { } watched || !ReferenceEquals(watched.Shape, row.Value.Shape))
            _last = watched = new WatchedShape(row.Value.Shape, _definition.PrimaryKey, Watched);
        List<string>? names = null;
        try
        {
            if (watched.IsFormer(key)) names = [_definition.PrimaryKey];
            watched.AddFormer(row.Value.Values.Span, ref names);
        }
        catch (Exception failure) when (failure is ValueFormatException or KeyFormatException)
        {
            // No query compares a value that cannot be read.
        }

        return names;
    }

    private FieldType? Watched(string name) => Types.ByName.GetValueOrDefault(name) is { } type && !(type.Name == "ID" && _now.Seen.Contains(name)) ? type : null;
}
