using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Conflicts;

/// <summary>The conflicts that one group notes or forgets. They are stored in the batch of the changes that lost.</summary>
internal sealed class GroupConflicts(CommitGroup group)
{
    private readonly List<(int Table, Guid Id, byte[] Stored, bool IsRow)> _noted = [];
    private readonly List<Guid> _forgotten = [];
    private readonly List<(int Table, RecordKey Key, Stamp Delete, Stamp Put)> _withdrawn = [];
    private long _bytes, _onlyCounted;

    public void Add(int table, Conflict conflict)
    {
        var isRow = conflict is { Lost.Kind: ChangeKind.Put, Won.Kind: ChangeKind.Put } && group.State.ById[table].Definition.HasLocalConstraints;
        if (!isRow && (_noted.Count >= KeptConflicts.MaxCount || _bytes >= KeptConflicts.MaxBytes))
        {
            _onlyCounted++;
            group.OnUndo(() => _onlyCounted--);
            return;
        }

        var stored = ConflictCodec.Write(conflict);
        _noted.Add((table, conflict.Id, stored, isRow));
        _bytes += stored.Length;
        group.OnUndo(() =>
        {
            _noted.RemoveAt(_noted.Count - 1);
            _bytes -= stored.Length;
        });
    }

    public CommitResult Forget(ImmutableArray<Guid> ids)
    {
        _forgotten.AddRange(ids);
        return new CommitResult.Maintained(ids.Length);
    }

    /// <summary>Takes back the conflicts that changes after a put have lost against a delete before it.</summary>
    public void Withdraw(int table, RecordKey key, Stamp delete, Stamp put)
    {
        _withdrawn.Add((table, key, delete, put));
        group.OnUndo(() => _withdrawn.RemoveAt(_withdrawn.Count - 1));
    }

    public void Seal()
    {
        var state = group.State;
        var kept = state.KeptConflicts ??= new KeptConflicts(state.Store);
        state.Conflicts += _onlyCounted;
        if (_forgotten.Count > 0 || _noted.Exists(noted => noted.IsRow)) state.OverwrittenRowsRevision++;
        foreach (var (table, id, stored, isRow) in _noted)
            if (!state.ById[table].IsDropped && kept.Add(group.Batch, table, id, stored, isRow)) state.Conflicts++;
        foreach (var id in _forgotten) kept.Remove(group.Batch, id);
        foreach (var ofTable in _withdrawn.GroupBy(each => each.Table))
        {
            var byKey = ofTable.ToLookup(each => each.Key);
            var all = KeptConflicts.Read(state.Store, new HashSet<int> { ofTable.Key }, null, KeptConflicts.MaxCount)
                .Concat(_noted.Where(noted => noted.Table == ofTable.Key).Select(noted => noted.Stored));
            foreach (var conflict in all.Select(stored => ConflictCodec.Read(stored)))
                if (byKey[conflict.Key].Any(each => conflict.Won.Stamp == each.Delete && conflict.Lost.Stamp > each.Put)) kept.Remove(group.Batch, conflict.Id);
        }
    }
}
