using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Sql.Cells;

namespace Harper.Core.Sql.Sharing;

/// <summary>Asks a holder for the next page of its share of a routed table, which it reads in blocks. docs/internals/wire-protocol.md has the bytes.</summary>
internal sealed record ShareQuestion(StatementPart Statement)
{
    /// <summary>A block of more attributes would take megabytes.</summary>
    public const int MostColumns = 256;

    /// <summary>The first key of the page.</summary>
    public byte[] From { get; init; } = [];

    /// <summary>The first key that is not wanted; null: there is none.</summary>
    public byte[]? To { get; init; }

    /// <inheritdoc cref="Routing.StretchQuestion.Among"/>
    public ImmutableArray<int> Among { get; init; } = [];

    /// <summary>The most rows of the page.</summary>
    public int Limit { get; init; } = int.MaxValue;

    /// <summary>The page has the groups of the statement in place of rows.</summary>
    public bool IsTally { get; init; }

    /// <summary>The slots whose values the rows bring.</summary>
    public int[] Sent { get; init; } = [];

    /// <summary>The keys of the partners that a row needs.</summary>
    public (int Slot, KeyFilter Keys)[] Sieves { get; init; } = [];

    /// <summary>Null: the holder passes all its rows.</summary>
    public SoughtKeys? Sought { get; init; }

    /// <exception cref="InvalidDataException">The bytes are no such question.</exception>
    public static ShareQuestion Read(ReadOnlyMemory<byte> bytes, Constraints.IExpressionDialect? dialect = null)
    {
        var from = new StoredReader(bytes);
        var statement = StatementPart.Read(from.Counted(), dialect);
        var (first, end) = (from.Counted().ToArray(), from.Byte() == 0 ? null : from.Counted().ToArray());
        var (isTally, limit, among, sent) = (from.Byte() != 0, from.Number(), from.Numbers(), from.Numbers());
        var sieves = new (int Slot, KeyFilter Keys)[from.Count()];
        for (var i = 0; i < sieves.Length; i++) sieves[i] = (from.Number(), KeyFilter.Read(from.Counted()));
        if (among.Length == 0 || limit == 0 || !AreAttributes(statement) || sent.Length > statement.Fields.Length
            || !sent.Concat(sieves.Select(sieve => sieve.Slot)).All(statement.Reads))
            throw new InvalidDataException("The question is none that this node can answer.");
        var question = new ShareQuestion(statement) { From = first, To = end, IsTally = isTally, Limit = limit, Among = [.. among], Sent = sent };
        return question with { Sieves = sieves, Sought = from.AtEnd ? null : SoughtKeys.Read(ref from) };
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Counted(Statement.Bytes.Span);
        to.Counted(From);
        to.Byte(To is null ? (byte)0 : (byte)1);
        if (To is not null) to.Counted(To);
        to.Byte(IsTally ? (byte)1 : (byte)0);
        to.Number(Limit);
        to.Numbers(Among.AsSpan());
        to.Numbers(Sent);
        to.Number(Sieves.Length);
        foreach (var (slot, keys) in Sieves)
        {
            to.Number(slot);
            to.Counted(keys.Written);
        }

        Sought?.Write(to);
        return bytes.WrittenMemory;
    }

    /// <summary>Columns are kept under these names for later scans. One that comes twice would be kept empty, and a slash marks a scan's own columns.</summary>
    private static bool AreAttributes(StatementPart statement) => statement.Fields is { Length: <= MostColumns } fields
        && fields.Select(field => field.Name).Where(name => !name.Contains('/')).Distinct().Count() == fields.Length;
}
