using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>The arithmetic of reserved ranges, without a node (ADR 71).</summary>
public sealed class SequenceRangeSpecs
{
    private static readonly SequenceDeclaration Plain = new("s", "id");

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(-3)]
    public void Nodes_should_never_repeat_a_value_through_crashes_restores_and_setval(int increment)
    {
        var declared = Plain with { Increment = increment, Start = 0, Least = long.MinValue };
        var (random, given, shapes) = (new Random(increment), new HashSet<long>(), new ShapeCache());
        var owners = Enumerable.Range(0, 4).Select(node => new RangeOwner(new NodeName($"n{node}"), Guid.Empty)).ToArray();
        var cursors = Array.ConvertAll(owners, owner => new SequenceCursor(new ReservedValues(owner, null)));
        var backups = Array.ConvertAll(cursors, cursor => cursor.Checkpoint);
        EncodedRecord? row = null;
        for (var step = 0; step < 20_000; step++)
        {
            var (node, id) = (random.Next(owners.Length), $"{step}");
            var (cursor, allocation) = (cursors[node], SequenceAllocation.Of(declared, row));
            cursor.Replace(cursor.Values.ValidFor(owners[node], declared, allocation));
            switch (random.Next(100))
            {
                case 0:
                    backups[node] = cursor.Checkpoint;
                    break;
                case 1:
                    (cursors[node], owners[node]) = (new SequenceCursor(backups[node]), owners[node] with { Incarnation = Guid.NewGuid() });
                    break;
                case 2:
                    var target = new SequenceCounter(allocation.Counter.Last + (increment * random.Next(-3000, 300)), random.Next(2) == 0);
                    row = SequenceAllocation.Evaluate(SequenceAllocation.Setting(declared, target, id).Value, row, "raft", shapes)!.Value.Row;
                    break;
                case 3:
                    cursor.Replace(cursor.Values.AfterUnconfirmedStart((uint)random.Next()));
                    break;
                case 4:
                    cursor.Replace(random.Next(2) == 0 ? cursor.Values.Confirmed() : cursor.Values.Borrowing(random.Next(500)));
                    break;
                case < 10:
                    cursors[node] = new SequenceCursor(ReservedValues.Read(cursor.Checkpoint.Write().Written));
                    break;
                case < 30 when cursor.Values.Available < 100:
                    (var before, row) = SequenceAllocation.Evaluate(SequenceAllocation.Reserving(declared, 500, id).Value, row, "raft", shapes)!.Value;
                    allocation = SequenceAllocation.Of(declared, row);
                    var range = LocalSequence.Unreserved(declared, before).Take(500);
                    cursor.Replace(cursor.Values.ValidFor(owners[node], declared, allocation).Add(range, id, allocation));
                    break;
                default:
                    foreach (var value in cursor.Take(random.Next(1, 12)))
                    {
                        Assert.True(given.Add(value));
                        Assert.False(SequenceRange.IsBeyond(value, allocation.Counter.Last, increment));
                        Assert.True(allocation.Floor is null || SequenceRange.IsBeyond(value, allocation.Floor.Value, increment));
                    }

                    break;
            }
        }

        Assert.InRange(given.Count, 50_000, int.MaxValue);
    }

    [Theory]
    [InlineData(LocalSequence.MaxSafeInteger - 2, 2)]
    [InlineData(LocalSequence.MaxSafeInteger, 0)]
    [InlineData(long.MaxValue - 5, 5)]
    public void A_sequence_should_pass_the_safe_integers_only_if_it_was_set_there(long last, long left) =>
        Assert.Equal(left, LocalSequence.Unreserved(Plain, new SequenceCounter(last, IsGiven: true)).Count);

    [Fact]
    public void An_unconfirmed_start_should_avoid_all_regular_values_until_it_has_no_others()
    {
        var image = new ReservedValues(default, null).Add(new SequenceRange(1, 1000, 1), "first", default);

        image.Add(new SequenceRange(1001, 1000, 1), "second", default).Take(2000, out var beforeRollback);
        var rest = image.AfterUnconfirmedStart(random: 77).Take(2000, out var afterRollback);

        Assert.Equal(Enumerable.Range(1, 2000).Select(value => (long)value), beforeRollback.Concat(afterRollback).Order());
        Assert.Equal((828, 376, 1), (afterRollback[0], rest.Borrowing(1).Ranges[0].First, rest.Confirmed().Ranges[0].First));
    }

    [Fact]
    public void A_cycling_sequence_should_begin_again_below_its_floor()
    {
        var atEnd = new SequenceAllocation(new SequenceCounter(99, IsGiven: true), "first", new SequenceFloor("set", 50));

        var cycled = atEnd.Reserve(Plain with { Most = 99, Cycles = true }, 10, "next");

        Assert.Equal(new SequenceAllocation(new SequenceCounter(10, IsGiven: true), "first", null), cycled);
    }

    [Theory]
    [InlineData(0, 3, 1_000_000)]
    [InlineData(7_000_000, 3, 7_000_000)]
    [InlineData(900_000_000, 3, 100_000_000)]
    [InlineData(0, 1000, 536_870)]
    public void A_range_should_grow_with_use_and_leave_room_for_all_nodes(long used, int nodes, long size) =>
        Assert.Equal(size, new LocalSequence(Plain with { Most = int.MaxValue }, 1_000_000).RangeSize(new SequenceCounter(1, IsGiven: false), used, nodes));
}
