using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Core.Buckets;

/// <summary>Brings a base forward to what its node had at a moment.</summary>
internal sealed class NodeReplay
{
    private readonly Replica _replica;
    private readonly DatabasePlan _plan;
    private readonly RestoreSource _source;
    private readonly TableReplay _tables;
    private readonly double _position;
    private readonly long _journal;

    public NodeReplay(Replica replica, DatabasePlan plan, RestoreSource source)
    {
        IDatabaseEngine engine = replica.Engine;
        (_replica, _plan, _source, _position) = (replica, plan, source, engine.Positions.Head);
        _journal = engine.Journal is { } mark && mark.Run == source.Base.Run ? mark.Last
            : throw new InvalidDataException($"the base {source.Base.Bundle.Name} does not belong to the segments that follow it");
        _tables = new TableReplay(engine, source.Chain.Tables[plan.Name.Value], plan.Moment);
        replica.Add(new CommitRequest.KeepJournal(null));
    }

    public void Take(LoggedTransaction entry)
    {
        if (entry.Position <= _position || entry.Position > _plan.Moment) return;
        Prepare(TableReplay.NamedBy(entry.Changes.Select(logged => logged.Change)), entry.Position, entry.Stamp.Version);
        _replica.Add(new CommitRequest.Replay(entry, _plan.Shared) { Bytes = entry.Bytes }, entry.Changes.Length + 1);
    }

    public void Take(JournalEntry entry)
    {
        if (entry.Number <= _journal || entry.Time > _plan.Moment) return;
        var request = entry.Open();
        Prepare(request.Rows.Select(row => row.Table), entry.Time, double.PositiveInfinity);
        _replica.Add(request with { United = entry.Time > _plan.KeepsFrom ? _plan.Shared : null }, request.Rows.Count + 1);
    }

    public void Finish()
    {
        _replica.Flush();
        _tables.Finish();
        foreach (var table in _source.Chain.Living(_plan.Name.Value, _plan.Moment))
        {
            if (_replica.Engine.Catalog.Find(table.Name) is not { } here) continue;
            foreach (var index in here.Indexes.Concat(table.Indexes).Where(index => index.IsOwn))
            {
                var isWanted = table.Indexes.Any(then => then.IsOwn && then.IsSameAs(index));
                _replica.Edit(new SchemaEdit.WantIndex(table.Name, index, isWanted));
            }
        }
    }

    private void Prepare(IEnumerable<TableName> tables, double position, double version)
    {
        foreach (var table in tables.Distinct().Where(table => _tables.IsDue(table, position)))
        {
            _replica.Flush();
            _tables.Prepare(table, position, version);
        }
    }
}
