using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Peers;

/// <summary>Answers GET_RECORD (133), with which an original reads a record that it does not hold. One per connection, used by its actor.</summary>
internal sealed class RecordServing(IPeerSocket socket, ConnectionWriter writer, SpreadTables? spread)
{
    private const int MostTables = 10_000;

    private readonly SideAnswers _answers = new(socket, mostAtOnce: 1000);

    /// <summary>A request may name its table only the first time, and give the asker's own number for it after that.</summary>
    private readonly Dictionary<int, TableName?> _tables = [];
    private readonly HashSet<int> _described = [];

    /// <param name="streams">Changes were sent on this socket. The asker keeps its own numbers of tables and those of the stream in one list, so they would clash.</param>
    /// <returns>A refusal for the caller to send; null: the answer will be sent from here.</returns>
    public ControlFrame? Start(IDatabaseHandle? database, SendingEffect.ServeRecord serve, bool streams, CancellationToken ended)
    {
        var request = serve.Request;
        if (request.Table is not null && _tables.Count < MostTables) _tables[request.TableId] = request.Table;
        if (streams) return Refusal("Single records are served on a socket without a subscription");
        if (database is null || (request.Table ?? _tables.GetValueOrDefault(request.TableId)) is not { } table || !LocalTables.MayPass(database.Engine.Catalog, table, serve.Filter))
            return Refusal("This node sends no such table");
        if (database.Engine.Catalog.Find(table)?.Allows(TableFeature.LeavingPlaces) == false) return Refusal("This node sends no such table");
        if (_answers.IsFull || _tables.Count >= MostTables) return Refusal("Too much is asked for at once");

        // An original reads no record of a table that was not described to it, even one whose names are written out.
        if (!_described.Contains(request.TableId) && !writer.Send(new ControlFrame.TableFixedStructure(request.TableId, table, TableStructures.Empty)))
            return Refusal("The peer does not read");
        _described.Add(request.TableId);
        var described = writer.Sent;
        _answers.Start(() => AnswerAsync(described, database, table, request, ended), ended);
        return null;

        ControlFrame Refusal(string reason) => new ControlFrame.GetRecordResponse(request.RequestId, Error: reason);
    }

    private async Task<ControlFrame> AnswerAsync(Task described, IDatabaseHandle database, TableName table, ControlFrame.GetRecord request, CancellationToken ended)
    {
        await described.ConfigureAwait(false);
        var answer = new ControlFrame.GetRecordResponse(request.RequestId);
        try
        {
            using var view = new SpreadView(database.OpenView(), database, spread);
            if (await view.FindAsync(database.Require(table, 404), request.Key, ended).ConfigureAwait(false) is not { } found) return answer;
            if (BlobValue.Files(found.Record) is not null) return answer with { Error = "This node serves no single records with blobs" };
            return answer with { Record = new FetchedRecord(OutgoingTable.Inline(found.Record), found.Version, found.ExpiresAt) };
        }
        catch (Exception failure)
        {
            // An original would wait for ever.
            return answer with { Error = failure.Message };
        }
    }
}
