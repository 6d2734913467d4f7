using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Core.Devices;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Transactions;

namespace Harper.Actors.Devices;

/// <summary>How a round has ended.</summary>
/// <param name="Next">The holder for the device's next round; null: it must greet a node first.</param>
/// <param name="Refusal">Why the first write is not taken. It is not stored: if the answer is lost, the next round judges that write anew.</param>
internal sealed record RoundAnswer(RoundState State, string? Next, OperationError? Refusal = null)
{
    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteNumber("taken", State.Taken ?? 0);
        json.WriteString("origin", State.Node().Value);
        json.WriteNumber("version", State.Version);
        json.WriteString("node", Next);
        if (Refusal is not null)
        {
            json.WriteNumber("status", Refusal.Status);
            json.WriteString("refusal", Refusal.Message);
        }

        json.WriteEndObject();
    }
}

/// <summary>Ends each round of a device once in the cluster, at whichever node and however often it arrives (ADR 37). Safe for any thread.</summary>
/// <param name="writesOf">Makes the writes of a session.</param>
internal sealed class DeviceRounds(RoundHolders holders, DataAccess data, Func<DataSession, DeviceWrites> writesOf)
{
    /// <summary>Each step learns a later state. More are needed only while copies of one request chase each other, and the device then asks again.</summary>
    private const int MostSteps = 16;

    /// <summary>Refusals need rows too, with which a user who may write nothing could otherwise fill the disk.</summary>
    private const int MostRowsOfReader = 100;

    /// <exception cref="OperationError">409: the cluster knows a later round of the device. Any other: the round may be sent again.</exception>
    public async Task<RoundAnswer> RunAsync(Caller caller, DeviceRequest.Round round, CancellationToken cancellation)
    {
        var (device, known) = (DeviceTable.IdOf(caller.User, round.Device), round.Beginning);
        for (var step = 0; step < MostSteps; step++)
        {
            var table = holders.TableOf(round.Database, device);
            var rows = table is not null && known.IsOf(round.Beginning) ? table.Read(known) : new DeviceRows(known, null);
            if (!(known = rows.State).IsOf(round.Beginning)) throw SetBack(known, table?.HasCommitted(round.Beginning) == true);

            if (known.Taken is not null)
            {
                if (table is not null) await holders.ConfirmAsync(caller, table, known, cancellation).ConfigureAwait(false);
                await holders.ConfirmAtHolderAsync(round.Database, device, known, cancellation).ConfigureAwait(false);
                return new RoundAnswer(known, table?.Holder);
            }

            // Without a row the round cannot run here. Its holder can still say so, and the queue goes on.
            var (holder, refusal) = (table?.Holder, table is not null && rows.OwnTag is null ? RefusalOfRow(caller, table) : null);
            if (table is not null && refusal is not null && (known.Holder == holder || round.Database.IsForSuperUsers))
            {
                if (round.Database.IsForSuperUsers || holders.TryRefuse(table, device, known)) return new RoundAnswer(known, table.Holder, refusal);
                continue;
            }

            if (table is null || known.Holder != holder)
            {
                known = await holders.ClaimAsync(round.Database, device, known, refusal is null ? holder : null, cancellation).ConfigureAwait(false);
                continue;
            }

            var ending = holders.HoldAsync(table, device, known, () => EndAsync(caller, round, device, table, rows, cancellation));
            if (await ending.ConfigureAwait(false) is { } answer) return answer;
        }

        throw RoundHolders.Later("Several nodes have the same request");
    }

    /// <param name="rival">The round of another copy of the store. Its tag tells the device which writes that copy may have sent.</param>
    /// <param name="isCommitted">A node committed the refused round before it learned of the rival.</param>
    private static OperationError SetBack(RoundState rival, bool isCommitted) =>
        new(409, "The store of this device was copied or set back, so nobody knows which of its writes have taken effect")
        {
            // By this a device tells it from the 409 of a proxy.
            Kind = "DeviceSetBack",
            Details = json =>
            {
                json.WriteString("tag", rival.Tag);
                json.WriteBoolean("isCommitted", isCommitted);
            },
        };

    /// <summary>False: the same write may succeed later, or at another node.</summary>
    private static bool IsRefusal(OperationError error) =>
        error is { Status: >= 400 and < 500 and not (401 or 408 or 429), IsTransient: false, LacksPeers: false };

    /// <summary>Null: the caller may have a row on this node.</summary>
    private static OperationError? RefusalOfRow(Caller caller, DeviceTable table)
    {
        var (name, tables) = (table.Database.Name, table.Database.Engine.Catalog.Tables.Values);
        if (name.IsForSuperUsers) return OperationError.Bad($"Devices do not write to '{name}'");
        if (tables.Any(one => (caller.On(name, one.Name).Granted & ~Grants.Read) != Grants.None)) return null;
        return !tables.Any(one => one.Exported) || table.HasUserAtLeast(MostRowsOfReader)
            ? new OperationError(403, "The role of this user may write no table of the database") : null;
    }

    /// <summary>Commits the writes, or else their first half, and so on. Only a write that fails by itself is refused.</summary>
    /// <returns>Null: another request has moved the round on meanwhile.</returns>
    private async Task<RoundAnswer?> EndAsync(
        Caller caller, DeviceRequest.Round round, string device, DeviceTable table, DeviceRows rows, CancellationToken cancellation)
    {
        var lacked = await holders.AwaitAsync(table.Database, device, round, cancellation).ConfigureAwait(false);
        holders.RequireTime(table.Database, round);
        OperationError? refusal = null;
        for (var count = round.Writes.Length; ; count /= 2)
        {
            using var session = data.Open(caller);
            try
            {
                var writes = writesOf(session);
                foreach (var change in round.Writes.Take(count).SelectMany(write => write))
                    writes.Add(change, round.Database, deleteNeedsRecord: lacked is not null);
                await writes.StoreFilesAsync(cancellation).ConfigureAwait(false);
                var ended = await RoundHolders.CommitAsync(session, table, rows, rows.State with { Taken = count }, cancellation).ConfigureAwait(false);
                return new RoundAnswer(ended, table.Holder, count == 0 ? refusal : null);
            }
            catch (OperationError error) when (IsRefusal(error))
            {
                if (table.Read(rows.State) != rows) return null;
                if (count == 0 || WriteCondition.IsStaleRead(error.Message)) throw RoundHolders.Later(error.Message);
                if (count == 1 && lacked is { } origin && DependsOnRecords(error)) throw Behind(origin);
                var paths = count == 1 && error.Status == 404 ? round.Writes[0].Select(change => change.Table) : [];
                if ((await holders.DoubtsAsync(paths, cancellation).ConfigureAwait(false)).Values.FirstOrDefault() is { } doubt) throw doubt;
                refusal = error;
            }
            catch (OperationError passing) when (passing.Status < 500)
            {
                // A device would take this status for a verdict on its request.
                throw RoundHolders.Later(passing.Message);
            }
            finally
            {
                session.Discard();
            }
        }
    }

    private static bool DependsOnRecords(OperationError refusal) => refusal.Status is 403 or 404 or 409 or 412;

    private OperationError Behind(NodeName origin) => RoundHolders.Later($"{holders.Self} lacks changes of {origin} that the device has seen");
}
