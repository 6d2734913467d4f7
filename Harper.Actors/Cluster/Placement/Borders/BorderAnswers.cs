using System.Text;
using Harper.Actors.Routing;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Borders;

/// <summary>What a node has of a key.</summary>
internal enum Copy : byte { None, Record, Trace }

/// <summary>Answers the questions of other nodes about borders, and about where records lie.</summary>
internal static class BorderAnswers
{
    public const byte Copies = 62;

    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable table, RoutedQuestion question, CancellationToken cancellation) =>
        (question.Topic, table.Table.Tables) switch
        {
            (EarlierPassing.Topic, { Forwarded: { } writes }) => await EarlierPassing.AnswerAsync(writes, table, question, cancellation).ConfigureAwait(false),
            (BorderFindings.Topic, { } tables) => BorderFindings.Write(
                await BorderFindings.OfAsync(tables, table.Table, Encoding.UTF8.GetString(question.Body.Span), cancellation).ConfigureAwait(false)),
            (Copies, _) => CopiesOf(table, question.Body.Span),
            _ => throw new OperationError(503, "it is starting"),
        };

    private static byte[] CopiesOf(RoutedTable table, ReadOnlySpan<byte> keys)
    {
        using var view = table.Table.Database.OpenView();
        var definition = table.Table.In(view.Catalog) ?? throw OperationError.NotFound("it does not share the table");
        var copies = new List<byte>();
        for (var parser = new ByteParser(keys); parser.Left > 0;)
        {
            var row = view.ReadRow(definition, new RecordKey(parser.Bytes(parser.Number()).ToArray()));
            copies.Add((byte)(row is null ? Copy.None : row.IsSeen(view.Now) && PartialRow.IsWhole(row.Value) ? Copy.Record : Copy.Trace));
        }

        return [.. copies];
    }
}
