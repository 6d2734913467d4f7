using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Core.Convergence;
using Harper.Tests.Core.Engine;
using Harper.Tests.Support;

namespace Harper.Tests.Core.Replication;

/// <summary>Expiry in its three forms in a <see cref="ReplicationWorld"/>. Records live about as long as a link is down, and nodes evict at any time.</summary>
internal sealed class SimulatedExpiry
{
    private const int Keys = 12, LifeMs = 200;

    private readonly Random _random;
    private readonly List<SimulatedNode> _nodes;
    private readonly TableName _table;
    private readonly bool _hasField;
    private readonly ShapeCache _shapes = new();
    private bool _isHealed;

    public SimulatedExpiry(Random random, List<SimulatedNode> nodes, TableName table, bool hasField)
    {
        (_random, _nodes, _table, _hasField) = (random, nodes, table, hasField);
        foreach (var node in nodes)
        {
            node.Enqueue(ExpiryScenes.Declaration(table, LifeMs / 1000.0, hasField), _ => { });
            node.CommitSome(int.MaxValue);
        }
    }

    public long Evicted { get; private set; }

    public void Heal() => _isHealed = true;

    public void Move()
    {
        if (_isHealed) return;
        var node = _nodes[_random.Next(_nodes.Count)];
        switch (_random.Next(100))
        {
            case < 5:
                node.Enqueue(new CommitRequest.Evict(_table, Keys), result => Evicted += ((CommitResult.Maintained)result).Count);
                break;
            case < 6 when !_hasField:
                node.Enqueue(ExpiryScenes.Declaration(_table, _random.Next(3) == 0 ? null : _random.Next(LifeMs) / 1000.0, hasField: false), _ => { });
                break;
        }
    }

    public LocalWrite Timed(LocalWrite write, SimulatedNode node)
    {
        var time = node.Now + _random.Next(-10, 2 * LifeMs);
        return _random.Next(10) switch
        {
            _ when write.Mode == WriteMode.Delete => write,
            0 => write with { ExpiresAt = time },
            < 4 => write with { Value = RecordBuilder.Overlay(write.Value, Records.Record(("until", time)), _shapes) },
            4 => write with { Value = RecordBuilder.Overlay(write.Value, Records.Record(("until", null)), _shapes) },
            _ => write,
        };
    }

    /// <summary>Compares the rows themselves, because digests leave out the expired ones.</summary>
    public string? Differences()
    {
        foreach (var key in Enumerable.Range(0, Keys))
        {
            var rows = _nodes.ConvertAll(node => Read(node, key));
            if (!rows.TrueForAll(row => RowEquality.Same(row, rows[0])))
                return $"key {key}:\n" + string.Join('\n', rows.Select(Describe));
        }

        return null;

        static string Describe(Row? row) => row is null ? "none" : $"{row.Latest} {Records.Text(row.Value)} {row.ExpiresAt} {row.ExpirySource}";
    }

    private Row? Read(SimulatedNode node, int key)
    {
        using var view = node.OpenView();
        return view.ReadRow(view.Catalog.Find(_table)!, KeyCodec.FromNumber(key));
    }
}
