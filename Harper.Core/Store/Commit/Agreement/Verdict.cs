using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>The leader's answer to a <see cref="Proposal"/>.</summary>
/// <param name="Last">The last change that was decided by then. The asking node answers its client once it has that.</param>
internal sealed record Verdict(Stamp Last, CommitResult Result)
{
    /// <summary>Only a node that knows sequences asks for a counter, and so gets the last of these.</summary>
    private const byte Refused = 0, Taken = 1, TakenWithCounter = 2;

    /// <summary>A refusal may be logged, so it leaves out longer values.</summary>
    private const int MostValueBytes = 8 << 10;

    /// <summary>Only for a proposal without writes: the tables of the database that have ended.</summary>
    public ImmutableArray<TableDrop> Drops { get; init; } = [];

    public ReadOnlyMemory<byte> Write()
    {
        var to = new ByteBuilder(24 + (Last.Origin.Value?.Length ?? 0) + ((Result as CommitResult.Written)?.Done.Length ?? 0))
            .Text(Last.Origin.Value).Double(Last.Version);
        if (Result is CommitResult.Rejected rejected) return WriteBreach(to.Byte(Refused).Byte((byte)rejected.Reason).Text(rejected.Message), rejected);
        var written = (CommitResult.Written)Result;
        if (written.Drawn is not var (drawn, isGiven)) to.Byte(Taken);
        else to.Byte(TakenWithCounter).Text(drawn.ToString(CultureInfo.InvariantCulture)).Byte(isGiven ? (byte)1 : (byte)0);
        to.Double(written.Stamp.Version).Number(written.Done.Length);
        foreach (var isDone in written.Done) to.Byte(isDone ? (byte)1 : (byte)0);
        foreach (var attribute in written.NewAttributes) to.Text(attribute);
        foreach (var drop in Drops) to.Text(drop.Text);
        return to.WrittenMemory;
    }

    /// <summary>The answer to a proposal without writes.</summary>
    public static Verdict Current(Stamp last, ImmutableArray<TableDrop> drops) => new(last, new CommitResult.Written(default, [], [])) { Drops = drops };

    public static Verdict Read(ReadOnlySpan<byte> bytes)
    {
        var parser = new ByteParser(bytes);
        var origin = new NodeName(parser.Text()!);
        var last = new Stamp(parser.Double(), origin);
        var outcome = parser.Byte();
        if (outcome == Refused) return new Verdict(last, ReadRefusal(ref parser));
        SequenceCounter? drawn = outcome == TakenWithCounter ? new(long.Parse(parser.Name(), CultureInfo.InvariantCulture), parser.Byte() != 0) : null;
        var version = parser.Double();
        var done = ImmutableArray.CreateBuilder<bool>(parser.Count());
        while (done.Count < done.Capacity) done.Add(parser.Byte() != 0);
        var added = ImmutableArray<string>.Empty;
        while (parser.Left > 0) added = added.Add(parser.Name());
        if (done.Count == 0 && added.IsEmpty) return Current(last, []);
        if (done.Count == 0)
        {
            var others = added.RemoveAll(text => TableDrop.Parse(text) is not null);
            return new Verdict(last, new CommitResult.Written(default, [], others)) { Drops = [.. added.Select(TableDrop.Parse).OfType<TableDrop>()] };
        }

        return new Verdict(last, new CommitResult.Written(version > 0 ? new Stamp(version, origin) : default, done.MoveToImmutable(), added) { Drawn = drawn });
    }

    /// <summary>An older node passes over what follows the words of a refusal.</summary>
    private static ReadOnlyMemory<byte> WriteBreach(ByteBuilder to, CommitResult.Rejected rejected)
    {
        if (rejected.State is null) return to.WrittenMemory;
        to.Text(rejected.State);
        if (rejected.BlockedBy is { } intents) return to.Text(intents.Value).WrittenMemory;
        if (rejected.Violation is not { } broken) return to.WrittenMemory;
        to.Text(broken.Database).Text(broken.Table).Text(broken.Column).Text(broken.Constraint).Byte((byte)broken.Kind);
        foreach (var value in broken.Values.Sum(value => (long)value.Length) <= MostValueBytes ? broken.Values : []) to.Number(value.Length).Bytes(value);
        return to.WrittenMemory;
    }

    private static CommitResult.Rejected ReadRefusal(ref ByteParser parser)
    {
        var rejected = new CommitResult.Rejected((CommitRejection)parser.Byte(), parser.Name()) { State = parser.Left > 0 ? parser.Name() : null };
        if (parser.Left == 0) return rejected;
        if (rejected.State == IntentConflict.State) return rejected with { BlockedBy = new TableName(parser.Name()) };
        var broken = new Violation(parser.Name(), parser.Name()) { Column = parser.Text(), Constraint = parser.Text(), Kind = (ViolationKind)parser.Byte() };
        while (parser.Left > 0) broken = broken with { Values = broken.Values.Add(parser.Bytes(parser.Number()).ToArray()) };
        return rejected with { Violation = broken };
    }
}
