using System.Collections.Immutable;
using Harper.Core.Commit;

namespace Harper.Core.Conflicts;

/// <summary>The conflicts that one group notes or forgets. They are stored in the batch of the changes that lost.</summary>
internal sealed class GroupConflicts(CommitGroup group)
{
    private readonly List<(int Table, Guid Id, byte[] Stored)> _noted = [];
    private readonly List<Guid> _forgotten = [];
    private long _bytes, _onlyCounted;

    public void Add(int table, Conflict conflict)
    {
        if (_noted.Count >= KeptConflicts.MaxCount || _bytes >= KeptConflicts.MaxBytes)
        {
            _onlyCounted++;
            group.OnUndo(() => _onlyCounted--);
            return;
        }

        var stored = ConflictCodec.Write(conflict);
        _noted.Add((table, conflict.Id, stored));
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

    public void Seal()
    {
        var state = group.State;
        var kept = state.KeptConflicts ??= new KeptConflicts(state.Store);
        state.Conflicts += _onlyCounted;
        foreach (var (table, id, stored) in _noted)
            if (!state.ById[table].IsDropped && kept.Add(group.Batch, table, id, stored)) state.Conflicts++;
        foreach (var id in _forgotten) kept.Remove(group.Batch, id);
    }
}
