using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Keeps the data of a COPY in a temporary file until the client has sent all of it, so that no trigger runs in between.</summary>
internal sealed class CopySpool(PgTransaction transaction)
{
    private readonly List<(long Offset, int Length, int LinesBefore)> _pieces = [];

    public void TakeFrom(CopyPieces data)
    {
        if (data.Rows == 0 || !WriteIntents.IsBatchFull(data.Rows, data.Bytes)) return;
        var piece = data.Take(data.Rows);
        _pieces.Add((transaction.Large.Scratch.Append(piece.Data.Span), piece.Data.Length, piece.LinesBefore));
    }

    public IEnumerable<CopyPiece> ReadAll()
    {
        foreach (var (offset, length, linesBefore) in _pieces)
        {
            var bytes = new byte[length];
            transaction.Large.Scratch.Read(offset, bytes);
            yield return new CopyPiece(bytes, linesBefore);
        }
    }
}
