using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>The leader's answer to a <see cref="Proposal"/>.</summary>
/// <param name="Last">The last change that was decided by then. The asking node answers its client once it has that.</param>
internal sealed record Verdict(Stamp Last, CommitResult Result)
{
    /// <summary>Only for a proposal without writes: the tables of the database that have ended.</summary>
    public ImmutableArray<TableDrop> Drops { get; init; } = [];

    public ReadOnlyMemory<byte> Write()
    {
        var to = new ByteBuilder(64).Text(Last.Origin.Value).Double(Last.Version);
        if (Result is CommitResult.Rejected rejected) return to.Byte(0).Byte((byte)rejected.Reason).Text(rejected.Message).WrittenMemory;
        var written = (CommitResult.Written)Result;
        to.Byte(1).Double(written.Stamp.Version).Number(written.Done.Length);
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
        if (parser.Byte() == 0) return new Verdict(last, new CommitResult.Rejected((CommitRejection)parser.Byte(), parser.Name()));
        var version = parser.Double();
        var done = ImmutableArray.CreateBuilder<bool>(parser.Count());
        while (done.Count < done.Capacity) done.Add(parser.Byte() != 0);
        var added = ImmutableArray<string>.Empty;
        while (parser.Left > 0) added = added.Add(parser.Name());
        if (done.Count == 0) return Current(last, [.. added.Select(TableDrop.Parse).OfType<TableDrop>()]);
        return new Verdict(last, new CommitResult.Written(version > 0 ? new Stamp(version, origin) : default, done.MoveToImmutable(), added));
    }
}
