using Harper.Core.Reading;
using Harper.Core.Sql;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Sharing;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>The questions and pages of a scan in blocks. A key is one byte here, and the one column has the same number.</summary>
public sealed class SharePageSpecs
{
    [Theory]
    [InlineData(true, 6, 2, 5)]
    [InlineData(true, null, 2, 8)]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    [InlineData(false, 6, 1, 5)]
    [InlineData(false, 6, 3, 3)]
    [InlineData(false, 6, 4, 3)]
    [InlineData(false, 6, 2, 6)]
    [InlineData(false, null, 2, 9)]
    public void A_page_should_be_taken_only_with_its_keys_in_their_places(bool isTaken, int? horizon, params int[] keys)
    {
        var bytes = new SharePage([PieceOf(keys)], horizon is { } next ? [(byte)next] : null, []).Write();
        var question = QuestionOf("n") with { From = [2], To = [9] };
        if (isTaken) Assert.Equal(keys.Length, SharePage.Read(bytes, question).Pieces.Sum(piece => piece.Rows.Length));
        else Assert.Throws<InvalidDataException>(() => SharePage.Read(bytes, question));
    }

    [Fact]
    public void A_question_should_name_a_few_attributes_once_each()
    {
        Assert.Equal([0], ShareQuestion.Read(QuestionOf("n", "m").Write()).Sent);
        ShareQuestion[] refused =
        [
            QuestionOf("n", "n"), QuestionOf(ColumnScan.Keys), QuestionOf("n") with { Sent = [0, 0] },
            QuestionOf([.. Enumerable.Range(0, ShareQuestion.MostColumns + 1).Select(place => $"n{place}")]),
        ];
        Assert.All(refused, question => Assert.Throws<InvalidDataException>(() => ShareQuestion.Read(question.Write())));
    }

    [Fact]
    public void A_record_that_its_old_and_its_new_holder_send_should_come_once()
    {
        var (merged, found) = (new MergedLanes(3, [0]), new List<double>());
        merged.Add(0, [PieceOf(2, 4), PieceOf(7)]);
        merged.Add(1, [PieceOf(2, 3, 4, 6)]);
        merged.Add(2, [PieceOf(1, 4), PieceOf(5, 6)]);
        while (merged.Next() is > 0 and var rows)
        {
            var lane = new RowBlock(1, null).Begin(merged, rows)[0];
            found.AddRange(Enumerable.Range(0, rows).Select(row => lane[row].Number));
        }

        Assert.Equal([1, 2, 3, 4, 5, 6, 7], found);
    }

    private static ShareQuestion QuestionOf(params string[] names) =>
        new(new StatementPart([.. names.Select((name, slot) => (name, slot))], null, 0).Written()!) { Among = [0], Sent = [0] };

    private static SharePiece PieceOf(params int[] keys) => new(
        [BlockColumn.Of([.. keys.SelectMany(key => SqlCodec.Encode((double)key).ToArray())], keys.Length)],
        StoredColumn.OfKeys([.. keys.SelectMany(key => new byte[] { 0, 1, (byte)key })], keys.Length), [.. Enumerable.Range(0, keys.Length)]);
}
