using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage.Memory;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Verification;
using Harper.Tests.Core.Convergence;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Replication;

/// <summary>
/// A cluster in virtual time, from a seed: nodes write, links come and go, messages are late, sessions break anywhere, nodes are killed between any two
/// effects and lose what was not synced, logs are trimmed, copies are interrupted.
/// </summary>
internal sealed class ReplicationWorld : SimulatedNetwork
{
    private static readonly TableName Table = new("t"), Other = new("u");

    /// <summary>More than the clocks of any two nodes differ.</summary>
    private const double ClocksApart = 50;

    private readonly ModelChanges _changes;
    private readonly List<SimulatedNode> _nodes = [];
    private readonly Dictionary<(int Low, int High), bool> _links = [];
    private readonly Dictionary<SimulatedNode, MemoryStore> _backups = [];
    private readonly bool _sync;
    private bool _drops;
    private bool _lost;
    private SimulatedNode? _fenced;

    /// <param name="flows">What passes between the nodes changes from time to time.</param>
    /// <param name="drops">The table is dropped on any node at any time, and made again on any that has none; in the end it was dropped on all after everything, and made again on one.</param>
    /// <param name="loses">One of them, of which each of the others takes one table, will be gone for good.</param>
    public ReplicationWorld(int seed, bool sync, bool flows = false, bool loses = false, bool drops = false) : base(seed)
    {
        _drops = drops;
        _changes = new ModelChanges(Chance);
        _sync = sync;
        var count = loses ? Chance.Next(3, 6) : Chance.Next(2, 6);
        for (var i = 0; i < count; i++) _nodes.Add(new SimulatedNode(this, i, Chance.Next(-20, 20), sync, drops ? ClocksApart : null));
        for (var i = 0; i < count; i++)
            for (var j = i + 1; j < count; j++) _links[(i, j)] = Chance.Next(10) < 7;
        if (flows) Flows = new SimulatedFlows(Chance, _nodes, [Table, Other]) { TakenInParts = loses ? _nodes[^1] : null };
        foreach (var name in Tables)
        {
            Make(_nodes[0], name);
            _nodes[0].CommitSome(1);
        }

        // Who never had the table does not know that there was another one of its name.
        var made = SchemaAnnouncement.Of(_nodes[0].Engine.Catalog, TableFilter.All, withOptions: true);
        foreach (var node in drops ? _nodes.Skip(1) : [])
        {
            node.Enqueue(new CommitRequest.Schema(SchemaAnnouncement.Edits(node.Engine.Catalog, node.Name, made)), _ => { });
            node.CommitSome(1);
        }
    }

    private static void Make(SimulatedNode node, TableName name) => node.Enqueue(
        new CommitRequest.Schema([new SchemaEdit.CreateTable(new TableSpec(name, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]))]), _ => { });

    private static void Drop(SimulatedNode node, TableName name) => node.Enqueue(new CommitRequest.Schema([new SchemaEdit.DropTable(name)]), _ => { });

    /// <summary>What is written from here on is in the last life of the table; what is on its way still may be of any other.</summary>
    public void BeginLastLife()
    {
        // Whether a life that a node had not heard of began before the drop or after it, clocks cannot tell below that.
        Time += 2 * ClocksApart;
        foreach (var node in _nodes.OrderBy(_ => Chance.Next()).ToList())
        {
            Drop(node, Table);
            node.CommitSome(int.MaxValue);
            for (var i = Chance.Next(20); i > 0; i--) Move();
        }

        // Some heard of a life between the drops of others, or still would.
        foreach (var session in Sessions.ToList()) session.Close("cut");
        foreach (var node in _nodes)
        {
            Drop(node, Table);
            node.CommitSome(int.MaxValue);
        }

        Time += 2 * ClocksApart;
        _drops = false;
        var maker = _nodes[Chance.Next(_nodes.Count)];
        Make(maker, Table);
        maker.CommitSome(int.MaxValue);
        Note($"{maker.Self} makes the table again");
    }

    private int Sockets => _lost ? 2 * (_nodes.Count - 1) : _nodes.Count * (_nodes.Count - 1);

    private IEnumerable<TableName> Tables => Flows is null ? [Table] : [Table, Other];

    /// <summary>Null: every node holds every row.</summary>
    public SimulatedResidency? Residency { get; private set; }

    /// <summary>From now on the table is spread, under rules that change.</summary>
    public SimulatedResidency Spread(int fewestCopies, bool settles) => Residency = new SimulatedResidency(Chance, _nodes, Table, IsLinked, fewestCopies, settles);

    /// <summary>Null: no record expires.</summary>
    public SimulatedExpiry? Expiry { get; private set; }

    /// <summary>From now on records expire, and nodes evict them.</summary>
    public SimulatedExpiry Expire(bool hasField) => Expiry = new SimulatedExpiry(Chance, _nodes, Table, hasField);

    /// <summary>Null: nothing is declared by SQL.</summary>
    public SimulatedSchemas? Schemas { get; private set; }

    /// <summary>From now on tables are declared and changed, in place of the writes to the one table.</summary>
    /// <param name="restores">Nodes are put back to their backups too.</param>
    public SimulatedSchemas Declare(bool restores) => Schemas = new SimulatedSchemas(Chance, _nodes, NextGuid) { WritesOrdinary = !restores };

    /// <summary>From now on nodes show the changes of patient peers before they sync them.</summary>
    public void PutOffSyncs() => _nodes.ForEach(node => node.PutsOffSyncs = true);

    /// <summary>It took a comparison to make the nodes equal.</summary>
    public bool Compared { get; private set; }

    /// <summary>A node that had lost own writes made a new one before it asked anybody.</summary>
    public bool WroteAboveLostWrites { get; private set; }

    public override bool IsGone(NodeName name) => !_nodes.Exists(node => node.Self == name);

    public override void Logged(SimulatedNode node, ImmutableArray<LoggedTransaction> logged) => Residency?.Logged(node, logged);

    public void Run(int steps)
    {
        for (var i = 0; i < steps; i++) Step();
    }

    /// <summary>From now on a first copy may be a snapshot.</summary>
    public void UseSnapshots() => _nodes.ForEach(node => node.UseSnapshots());

    /// <summary>The last node has no link at first. Sessions then move faster, so that a snapshot can complete between two faults.</summary>
    public void RunWithLateJoin(int stepsBefore, int stepsAfter)
    {
        var ofJoiner = _links.Keys.Where(link => link.High == _nodes[^1].Index).ToList();
        for (var step = 0; step < stepsBefore + stepsAfter; step++)
        {
            if (step <= stepsBefore) ofJoiner.ForEach(link => _links[link] = step == stepsBefore);
            Step();
            for (var moves = Chance.Next(2 * Sockets); moves > 0; moves--) Move();
        }
    }

    public void WriteEverywhere() => _nodes.ForEach(WriteNow);

    /// <summary>A node writes, and loses that while its peers take it in. It writes again before any of them hears of it.</summary>
    public void LoseWritesAndWriteAgain()
    {
        var node = _nodes[Chance.Next(_nodes.Count)];
        WriteNow(node);
        var written = node.Engine.Positions.Head;

        // The node syncs when it confirms a write of a peer, so it must not live on once a peer has its own.
        bool IsElsewhere() => _nodes.Exists(peer => peer != node && peer.Engine.Positions.Through.GetValueOrDefault(node.Self) >= written);
        for (var i = Chance.Next(80 * _nodes.Count * _nodes.Count); i > 0 && !IsElsewhere(); i--) Move();
        Kill(node, keepsNothingUnsynced: true);
        var kept = node.Engine.Positions.Head;
        WriteNow(node);
        foreach (var peer in _nodes) peer.CommitSome(Chance.Next(2));
        WroteAboveLostWrites = node.Engine.Positions.Head > kept
            && _nodes.Exists(peer => peer != node && peer.Engine.Positions.Through.GetValueOrDefault(node.Self) > kept);
    }

    /// <summary>A node trims what nobody has yet, and is gone for good while the first rows of its copy wait for a receiver's writer.</summary>
    public void LoseSourceOfUnwrittenCopy()
    {
        var source = _nodes[Chance.Next(_nodes.Count)];
        foreach (var session in Sessions.Where(session => session.Sender == source).ToList()) session.Close("cut");
        WriteNow(source);
        source.Trim(source.Engine.Positions.Head);
        source.CommitSome(int.MaxValue);
        for (var i = 0; i < 5_000 && !Sessions.Exists(session => session.Sender == source && session.HasUnwrittenCopy); i++) Move();
        LoseOne(source);
    }

    /// <summary>A node that nobody will ever hear of again, with all that it alone had.</summary>
    public void LoseOne(SimulatedNode? gone = null)
    {
        gone ??= Flows?.TakenInParts ?? _nodes[Chance.Next(_nodes.Count)];
        Note($"{gone.Self} is gone for good");
        foreach (var session in Sessions.Where(session => session.Receiver == gone || session.Sender == gone).ToList()) session.Close("gone");
        _nodes.Remove(gone);
        _lost = true;
    }

    /// <summary>A node writes, closes its fence, and goes for good as soon as the confirmations of its peers allow it. Anything may happen meanwhile.</summary>
    /// <returns>Whether all nodes that are left have its writes.</returns>
    public Func<bool> DrainOne()
    {
        var node = _nodes[Chance.Next(_nodes.Count)];
        WriteNow(node);
        _fenced = node;
        var written = node.Engine.Positions.Through.GetValueOrDefault(node.Self);
        for (var steps = 0; LogHandOver.Awaited(node.Name, Tables, [.. _nodes.Except([node]).Select(Receiver)]) is { } why; steps++)
        {
            Assert.True(steps < 20_000, why);
            Step();
            for (var i = 0; i < steps / 100; i++) Move();
        }

        LoseOne(node);
        return () => _nodes.TrueForAll(other => other.Engine.Positions.Through.GetValueOrDefault(node.Self) >= written);

        LogReceiver Receiver(SimulatedNode peer) => new(
            peer.Self, TableFilter.All, Between(peer, node) is not null,
            node.Engine.Positions.Confirmed.GetValueOrDefault(peer.Self) >= written);
    }

    /// <summary>A node goes as soon as its peers have confirmed its last write, and then they all lose power. True: they still have that write.</summary>
    public bool KeepsDrainedWriteThroughPowerCut()
    {
        var (node, others) = (_nodes[0], _nodes[1..]);
        WriteNow(node);
        var written = node.Engine.Positions.Through[node.Self];
        for (var moves = 0; others.Exists(peer => node.Engine.Positions.Confirmed.GetValueOrDefault(peer.Self) < written); moves++)
        {
            Assert.True(moves < 200_000, "the peers do not confirm the write");
            Move();
        }

        others.ForEach(peer => peer.Kill(surviving: 0));
        return others.TrueForAll(peer => peer.Engine.Positions.Through.GetValueOrDefault(node.Self) >= written);
    }

    /// <summary>Each node takes a backup, so many steps after the one before it, and then all are restored.</summary>
    public void RestoreAll(int stepsApart)
    {
        var backups = _nodes.ConvertAll(node =>
        {
            Run(stepsApart);
            return node.Backup();
        });
        foreach (var session in Sessions.ToList()) session.Close("stopped");
        foreach (var (node, backup) in _nodes.Zip(backups)) node.Restore(backup);
    }

    /// <summary>Tables are emptied and their tombstones purged. Then one node goes back to a backup that still has the rows.</summary>
    /// <param name="isRestore">False: its disk is rolled back, so the node does not know.</param>
    /// <returns>Counts the deleted rows of the eventually consistent tables that any node has.</returns>
    public Func<long> GoBackAfterPurge(bool isRestore)
    {
        TableName[] queues = Schemas is null ? [new("first_queue"), new("waiting")] : [];
        foreach (var queue in queues) Make(_nodes[0], queue);
        Change(_nodes[0], WriteMode.Put);
        var node = _nodes[Chance.Next(_nodes.Count)];
        var backup = node.Backup();
        Schemas?.DeleteAllRows();
        Change(_nodes[Chance.Next(_nodes.Count)], WriteMode.Delete);
        foreach (var each in _nodes)
        {
            each.Enqueue(new CommitRequest.Settle(each.Engine.Positions.Confirmed.Values.DefaultIfEmpty().Min()), _ => { });
            each.Trim(each.Engine.Positions.Head);
            each.CommitSome(int.MaxValue);
        }

        Cut("stopped", session => session.Receiver == node || session.Sender == node);
        if (isRestore) node.Restore(backup);
        else node.SetBack(backup);
        return () => _nodes.Sum(each => queues.Sum(queue => each.Engine.Counts.Rows.GetValueOrDefault(queue)));

        void Change(SimulatedNode writer, WriteMode mode)
        {
            foreach (var queue in queues)
            {
                var writes = Enumerable.Range(0, 5).Select(key => Declaring.Put(queue.Value, $"k{key}") with { Mode = mode });
                writer.Enqueue(new CommitRequest.Local([.. writes], "me"), _ => { });
            }

            Assert.True(Converges(out var why), why);
            Pass(3000, () => false);
        }
    }

    public bool Converges(out string why)
    {
        // Those that are left hear of each other from neighbours alone.
        foreach (var link in _links.Keys.ToList()) _links[link] = !_lost || _nodes.FindIndex(node => node.Index == link.High) - _nodes.FindIndex(node => node.Index == link.Low) == 1;
        foreach (var session in Sessions.Where(session => !IsLinked(session.Receiver, session.Sender)).ToList()) session.Close("link down");
        Flows?.OpenAll();
        Residency?.Heal();
        Expiry?.Heal();
        why = "";
        if (ComesToRest(60_000))
        {
            if (_lost || _nodes.TrueForAll(node => node.Engine.Positions.Missing is null) || (ReplicasComplete() && ComesToRest(60_000))) return true;
            why = "a replica stays incomplete: " + string.Join(", ", _nodes.Select(node => node.Engine.Positions.Missing));
            return false;
        }

        if ((!_sync || _lost) && IsQuiet() && ComparisonHeals())
        {
            Compared = true;
            return true;
        }

        why = Differences() ?? "the sessions do not come to rest";
        why += "\n" + string.Join('\n', Sessions) + "\n" + string.Join('\n', _nodes.Select(Describe)) + "\n" + LastNotes;
        return false;
    }

    /// <summary>Whether every replica becomes complete, or merges all others, which a node then accepts as complete.</summary>
    private bool ReplicasComplete() => Pass(60_000, () => _nodes.TrueForAll(node => node.Engine.Positions is var positions
        && (positions.Missing is null
            || ReplicaTransitions.HasExhaustedSources(positions, [.. _nodes.Where(other => other != node).Select(other => other.Self)], isLeaf: false))));

    private bool ComesToRest(double withinMs)
    {
        // Rows change only by commits, while the keepers of spread tables also have work of their own.
        var differedAt = -1L;
        return Pass(withinMs, () =>
        {
            var commits = _nodes.Sum(node => node.Commits);
            if ((commits == differedAt && Residency is null) || !IsQuiet()) return false;
            differedAt = commits;
            return Differences() is null;
        });
    }

    /// <summary>Moves until the condition holds or the time is over. While the sessions only wait, time jumps to their next tick.</summary>
    private bool Pass(double ms, Func<bool> condition)
    {
        for (var end = Time + ms; Time < end;)
        {
            for (var i = 0; i < (Residency is null ? 25 : 200); i++)
            {
                Time += Chance.Next(3);
                Move();
            }

            if (Residency is null && !IsStill()) continue;
            if (condition()) return true;
            if (Residency is not null) continue;
            Time += 500;
            foreach (var session in Sessions.ToArray()) session.Tick();
        }

        return false;
    }

    /// <summary>All sockets are open, and nothing happens on them before some time has passed. A session that has work does a step of it.</summary>
    private bool IsStill() =>
        Sessions.Count == Sockets && Flows?.IsTold != false && !_nodes.Exists(node => node.HasCommits) && !Sessions.ToArray().Any(session => session.Advance());

    /// <summary>Rule 28: each compares itself with each, and what differs is merged both ways.</summary>
    private bool ComparisonHeals()
    {
        foreach (var left in _nodes)
        foreach (var right in _nodes.Where(other => other.Index > left.Index))
        {
            foreach (var table in Tables)
            {
                var (ofLeft, ofRight) = (RowsOf(left, table), RowsOf(right, table));
                left.Enqueue(new CommitRequest.MergeRows(ofRight, right.Self), _ => { });
                right.Enqueue(new CommitRequest.MergeRows(ofLeft, left.Self), _ => { });
            }

            foreach (var node in _nodes) node.CommitSome(int.MaxValue);
        }

        // What heals takes a new incarnation where own writes came back: then the sessions begin anew.
        Pass(20_000, () => false);
        return IsQuiet() && Differences() is null;
    }

    private static ImmutableArray<CopiedChange> RowsOf(SimulatedNode node, TableName table)
    {
        if (node.Engine.Catalog.Find(table) is null) return [];
        using var view = node.OpenView();
        return RowExchangeCodec.Read(table, RowExchangeCodec.Write(view, view.Catalog.Find(table)!, null, null, int.MaxValue));
    }

    private static string Describe(SimulatedNode node) =>
        $"{node.Self} head {node.Engine.Positions.Head:R} through {Text(node.Engine.Positions.Through)} floor {Text(node.Engine.Positions.Floor)} copy {node.Engine.Positions.Copy?.Source} covers {string.Join(" ", node.Engine.Positions.Covers.Select(pair => $"{pair.Key}:{(pair.Value.ByDefault ? "but" : "only")} {string.Join(",", pair.Value.Tables)}"))} parts {string.Join(" ", node.Engine.Positions.Parts.Select(pair => $"{pair.Key}:{string.Join(",", pair.Value.Select(part => $"{part.Key}@{part.Value:R}"))}"))}";

    private static string Text(ImmutableDictionary<NodeName, double> vector) => string.Join(' ', vector.Select(pair => $"{pair.Key}:{pair.Value:R}"));

    private void Step()
    {
        Time += Chance.Next(3);
        var node = _nodes[Chance.Next(_nodes.Count)];

        // Values are given up only when changes have arrived, so nodes get more done between two events.
        for (var i = Residency is null ? 0 : Chance.Next(60); i > 0; i--) Move();

        // Copies must come far enough to meet the changes of schema.
        for (var i = Schemas is null ? 0 : Chance.Next(2 * _nodes.Count * _nodes.Count); i > 0; i--) Move();

        // Only a stream that has run for a while is patient, and the wait for a sync is short.
        for (var i = node.PutsOffSyncs ? Chance.Next(3 * _nodes.Count * _nodes.Count) : 0; i > 0; i--) Move();
        if (_nodes.Find(each => ((IDatabaseEngine)each.Engine).Unsynced is not null) is { } showing && Chance.Next(4) == 0) Kill(showing);
        switch (Chance.Next(1000))
        {
            case < 6 when Schemas is { WritesOrdinary: false }: BackUpOrRestore(node); break;
            case < 120 when Schemas is not null: Schemas.Step(node); break;
            case < 120: Write(node); break;
            case < 135: Toggle(); break;
            case < 145: Kill(node); break;
            case < 155 when Residency is not { Settles: true }: Trim(node); break;
            case < 165 when Sessions.Count > 0: Sessions[Chance.Next(Sessions.Count)].Close("cut"); break;
            case < 195 when Flows is not null: Flows.Change(); break;
            case < 170 when _drops && node.Engine.Catalog.Find(Table) is null: Make(node, Table); break;
            case < 170 when _drops: Drop(node, Table); break;
            default: Move(); break;
        }
    }

    private void Move()
    {
        Flows?.Tell(Sessions);
        Residency?.Move();
        Expiry?.Move();
        var (receiver, sender) = (_nodes[Chance.Next(_nodes.Count)], _nodes[Chance.Next(_nodes.Count)]);
        if (receiver.HasCommits && Chance.Next(3) == 0) receiver.CommitSome(Chance.Next(1, 5));
        if (receiver == sender || !IsLinked(receiver, sender)) return;
        var session = Between(receiver, sender);
        if (session is not null)
        {
            session.Step(Chance.Next(10));
            return;
        }

        Dial(receiver, sender);
    }

    private void Write(SimulatedNode node)
    {
        if (node == _fenced) return;
        var table = Flows is null || Chance.Next(2) == 0 ? Table : Other;
        if (node.Engine.Catalog.Find(table) is null) return;
        var writes = ImmutableArray.CreateBuilder<LocalWrite>();
        foreach (var key in Enumerable.Range(0, 12).OrderBy(_ => Chance.Next()).Take(Chance.Next(1, 4)))
        {
            var change = _changes.Next();
            var mode = change.Kind switch { ChangeKind.Delete => WriteMode.Delete, ChangeKind.Put => WriteMode.Put, _ => WriteMode.Patch };
            var write = new LocalWrite(table, KeyCodec.FromNumber(key), mode, change.Value);
            writes.Add(Expiry?.Timed(write, node) ?? write);
        }

        node.Enqueue(new CommitRequest.Local(writes.DrainToImmutable(), "HDB_ADMIN"), _ => { });
    }

    private void WriteNow(SimulatedNode node)
    {
        Time += 2 * ClocksApart;
        Write(node);
        node.CommitSome(int.MaxValue);
    }

    private void Toggle()
    {
        var link = _links.Keys.ElementAt(Chance.Next(_links.Count));
        _links[link] = !_links[link];
        if (_links[link]) return;
        foreach (var session in Sessions.Where(session => IsOn(session, link)).ToList()) session.Close("link down");
    }

    private static bool IsOn(SimulatedSession session, (int Low, int High) link) =>
        (session.Receiver.Index, session.Sender.Index) == link || (session.Sender.Index, session.Receiver.Index) == link;

    private void Kill(SimulatedNode node, bool keepsNothingUnsynced = false)
    {
        Note($"{node.Self} is killed");
        foreach (var session in Sessions.Where(session => session.Receiver == node || session.Sender == node).ToList()) session.Close("killed");
        node.Kill(node.Unsynced == 0 || keepsNothingUnsynced ? 0 : Chance.Next(node.Unsynced + 1));
        Residency?.Killed(node);
    }

    private void BackUpOrRestore(SimulatedNode node)
    {
        if (_backups.TryAdd(node, node.Backup()) || !_nodes.Exists(other => other != node && Schemas!.HasLast(other))) return;
        Note($"{node.Self} is restored");
        foreach (var session in Sessions.Where(session => session.Receiver == node || session.Sender == node).ToList()) session.Close("stopped");
        _backups.Remove(node, out var backup);
        node.Restore(backup!);
    }

    private void Trim(SimulatedNode node)
    {
        // What was written to a table whose birth the node has not heard of yet is not trimmed within days.
        if (_drops && node.Engine.Catalog.Find(Table) is null) return;
        var log = node.Engine.ReadLog(0, int.MaxValue).Transactions;
        if (log.Length > 3) node.Trim(log[Chance.Next(log.Length - 1)].Position);
    }

    private bool IsLinked(SimulatedMember one, SimulatedMember other) => _links[(Math.Min(one.Index, other.Index), Math.Max(one.Index, other.Index))];

    private bool IsQuiet() =>
        Sessions.Count == Sockets && Sessions.All(session => session.IsIdle) && _nodes.All(node => !node.HasCommits && node.Engine.Positions.Copy is null)
        && Flows?.IsTold != false;

    private string? Differences()
    {
        if (Expiry is not null) return Expiry.Differences();
        if (Schemas is not null) return Schemas.Differences();
        var digests = _nodes.Select(Digest).ToList();
        if (digests.All(digest => digest == digests[0])) return Residency?.Misplaced();
        return string.Join('\n', _nodes.Select(Rows));
    }

    private string Digest(SimulatedNode node) => string.Join(' ', Tables.Select(table => Digest(node, table)));

    private string Digest(SimulatedNode node, TableName name)
    {
        // That there is a table is told when a session begins, or by the actors.
        if (node.Engine.Catalog.Find(name) is not { } table) return "nothing";
        using var view = node.OpenView();
        using (var cursor = view.ScanRows(table))
            if (!cursor.MoveNext()) return "nothing";
        return TableDigest.Of(view, table, Residency is { Settles: true } ? DigestForm.Values : DigestForm.Full).Sha256;
    }

    private string Rows(SimulatedNode node) => string.Join('\n', Tables.Select(table => Rows(node, table)));

    private static string Rows(SimulatedNode node, TableName name)
    {
        if (node.Engine.Catalog.Find(name) is not { } table) return $"{node.Self}: no table {name}";
        using var view = node.OpenView();
        using var cursor = view.ScanRows(table);
        var rows = new List<string>();
        while (cursor.MoveNext())
        {
            var row = cursor.Row;
            rows.Add($"{cursor.Key}: {row.Base.Version - 1_764_000_000_000:R}@{row.Base.Origin} {(row.Alive ? "" : "dead")} [{string.Join(' ', row.Patched.Select(p => $"{p.Name}={p.Stamp.Version - 1_764_000_000_000:R}@{p.Stamp.Origin}"))}] +{row.Adds.Length}");
        }

        return $"{node.Self} {name}\n  " + string.Join("\n  ", rows);
    }
}
