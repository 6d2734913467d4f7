using System.Text;
using System.Text.Json;
using Harper.Actors.Borders;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Operations.Data;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>
/// Loads the records of a file, wherever the file comes from. It recognises the format and checks every record before it writes the first. The job's result
/// says what was recognised, how many records were loaded and which lines were not. Each chunk of records is one transaction.
/// </summary>
internal sealed class RecordLoad(IDatabaseDirectory databases, ICsvReader csv, TableWrites writes, LoadArguments arguments, Caller caller)
{
    private const int ChunkRecords = 1000, ChunkBytes = 1 << 20;

    /// <summary>The check stops after so many refused lines: the file must be corrected anyway.</summary>
    private const int EnoughRefused = 1000;

    private readonly RecordCheck _check = new(writes, arguments) { Withholds = databases.IsOutside(arguments.Database, arguments.Table) };

    /// <summary>What is thrown from now on is the account of the load, or comes from the commit, and quotes no record.</summary>
    private bool _isChecked;

    /// <summary>Null: the node sets the time of creation. Only a super_user may date records back.</summary>
    private GivenCreation? _creation;

    /// <summary>Null: the table has no unchecked types.</summary>
    private LoadedTypes? _types;

    /// <summary>What the caller calls the file. The job's result then names it and the table.</summary>
    public string? FileName { get; init; }

    /// <param name="memory">Null: the job does not resume after the node has stopped.</param>
    public async Task<string> RunAsync(LoadInput input, JobMemory? memory, IJobProgress progress, CancellationToken stopping)
    {
        try
        {
            if (Recognise(input) is not { } file) return "No records parsed from csv file.";
            var total = Check(file, input, progress, stopping);
            return total == 0 ? "No records parsed from csv file." : await WriteAsync(file, input, total, memory, progress, stopping).ConfigureAwait(false);
        }
        catch (DecoderFallbackException wrong)
        {
            throw _check.Withholds ? Unreadable : input.Undecodable(wrong);
        }
        catch (Exception failure) when (_check.Withholds && !_isChecked && failure is not OperationCanceledException)
        {
            throw Unreadable;
        }
    }

    private static OperationError Unreadable =>
        OperationError.Bad("The file cannot be read, so nothing was loaded. A node outside of a strict place keeps no reasons: describe_upload tells them");

    /// <summary>Null: the file is empty.</summary>
    private IRecordFile? Recognise(LoadInput input)
    {
        var database = databases.Require(arguments.Database, 400);
        var table = database.Require(arguments.Table, 400);
        _creation = caller.SuperUser ? GivenCreation.Of(table) : null;
        _types = ColumnWidening.AppliesTo(table) ? new LoadedTypes(database, table, writes, caller) : null;
        return Recognise(csv, input, table, WithKeysOf(database, table, arguments.Options));
    }

    public static LoadOptions WithKeysOf(IDatabaseHandle database, TableDefinition table, LoadOptions options) =>
        options with { StoredKeys = new StoredKeys(database.OpenView, table) };

    /// <summary>Null: the file is empty.</summary>
    public static IRecordFile? Recognise(ICsvReader csv, LoadInput input, TableDefinition table, LoadOptions options)
    {
        var sample = input.Sample();
        FileKinds.RefuseOthers(sample.Text);
        if (options.Types.Count > 0 && JsonBatches.IsJson(sample.Text))
            throw OperationError.Bad("'types' is for CSV, and the file is JSON, whose values have their own types: leave it out, or declare the attributes");
        if (JsonBatches.IsJson(sample.Text))
            return input.File is { } file
                ? new JsonRecordFile(file, table, options, ChunkRecords, ChunkBytes)
                : throw OperationError.Bad("'data' is JSON and not CSV: send its records with insert or upsert");
        if (JsonBatches.LineAbove(sample.Text) is { } above) throw OperationError.Bad($"The file is JSON but for the line '{above}' above it: take that line out, and what belongs to it below");
        if (options.JsonPath is not null) throw OperationError.Bad("'json_path' is for JSON, and the file is not JSON: leave it out");
        return CsvHeader.Find(csv, sample.Text, sample.IsWhole, table, options, input.File is null ? null : input.OpenText) is { } header
            ? new CsvRecordFile(csv, input, header, table, options, ChunkRecords, ChunkBytes)
            : null;
    }

    /// <summary>Reads the whole file before the first record is written, so that a mistake at its end does not leave half a load.</summary>
    /// <returns>The number of records in the file, refused ones included.</returns>
    private long Check(IRecordFile file, LoadInput input, IJobProgress progress, CancellationToken stopping)
    {
        var account = CheckOnce();
        if (file.Learn() || account.Refused > 0) account = CheckOnce();
        _isChecked = true;
        if (account.Refused == 0 || arguments.Options.SkipRefused) return account.Total;
        var refusal = account.Refusal();
        Keep(file, input, account.WithoutLoaded(), progress);
        throw OperationError.Bad(refusal);

        LoadAccount CheckOnce()
        {
            var checkedLines = new LoadAccount();
            foreach (var batch in file.Batches())
            {
                stopping.ThrowIfCancellationRequested();
                foreach (var line in _check.Sift(batch, checkedLines).Lines) checkedLines.Load(line);
                progress.Report($"checked {checkedLines.Total} records");
                if (checkedLines.Refused >= EnoughRefused && !arguments.Options.SkipRefused) break;
            }
            return checkedLines;
        }
    }

    private async Task<string> WriteAsync(IRecordFile file, LoadInput input, long total, JobMemory? memory, IJobProgress progress, CancellationToken stopping)
    {
        var (before, batches) = (memory?.Progress ?? new JobPosition(), 0);
        if (before.IsWriting && arguments.Options.GenerateKeys)
            throw OperationError.Bad($"The node was stopped after {before.Loaded} of {total} records were loaded. Their keys were made up, so the job cannot tell which the next would be: delete them, and load the file again");
        memory?.Remember(before with { IsWriting = true });
        var account = new LoadAccount(before.Loaded, before.Skipped, before.Refused);
        // Records are counted and not batches, because another version of the node may have cut the file into other batches.
        var (done, read) = (account.Total, 0L);
        account.Note(arguments.Notes);
        if (input.File?.Note is { } note) account.Note([note]);
        account.Note(_check.Derived.Notes);
        List<string> conversions = [];
        try
        {
            foreach (var batch in file.Batches())
            {
                stopping.ThrowIfCancellationRequested();
                batches++;
                var isFirst = read <= done;
                if ((read += batch.Count + batch.Refused.Length) <= done) continue;
                // The last batch before the node stopped may have been written without being remembered. So records of it that the table has already came from
                // this load.
                await WriteAsync(batch, account, isAgain: before.IsWriting && isFirst, stopping).ConfigureAwait(false);
                memory?.Remember(memory.Progress with { Starts = 0, Batches = batches, Loaded = account.Loaded, Skipped = account.Skipped, Refused = account.Refused });
                progress.Report($"loaded {account.Total} of {total} records");
            }
            if (_types is not null) conversions = await _types.ConvertAsync(stopping).ConfigureAwait(false);
        }
        catch (OperationError partly) when (partly.Case == WriteCase.Partial)
        {
            throw new OperationError(partly.Status, $"{account.Loaded} of {total} records were loaded, up to line {account.LastLine}. Of the batch below it: "
                + $"{partly.Message}. To load the rest, load the file again with 'action': 'upsert'");
        }
        catch (Exception failure) when (account.Loaded > 0 && (memory is null || progress.IsCancelled || !stopping.IsCancellationRequested))
        {
            var cause = failure is not OperationCanceledException ? failure.Message : progress.IsCancelled ? "the job was cancelled" : "the node was stopped";
            throw new OperationError((failure as OperationError)?.Status ?? 500, account.Interruption(cause, total));
        }
        finally
        {
            account.Note((_types?.Notes ?? []).Concat(conversions));
            if (!_check.Withholds) account.Note(input.Notes.Concat(file.Notes));
            Keep(file, input, account, progress);
        }
        return account.Message();
    }

    private async Task WriteAsync(RecordBatch batch, LoadAccount account, bool isAgain, CancellationToken stopping)
    {
        if (batch.Refused.Length > 0) batch = _check.Sift(batch, account);
        if (_types is not null) await _types.WidenAsync(batch).ConfigureAwait(false);
        while (batch.Count > 0)
        {
            try
            {
                var outcome = await CommitAsync(_check.ToWrite(batch.Json)).ConfigureAwait(false);
                for (var i = 0; i < batch.Count; i++)
                {
                    if (outcome.Result.Done[i] || isAgain) account.Load(batch.Lines[i]);
                    else account.Skip(batch.Lines[i]);
                }
                return;
            }
            catch (OperationError busy) when (busy is { Status: 503, Case: WriteCase.Unavailable, LacksAgreement: false, LacksPeers: false })
            {
                // The writer's queue is full of other clients' writes. A bulk load can wait best.
                await Task.Delay(100, stopping).ConfigureAwait(false);
            }
            catch (OperationError refused) when (refused.Status is 400 or 413)
            {
                // Either the caller wants refused records left out, or the table has changed since the check.
                var before = account.Refused;
                batch = _check.Sift(batch, account);
                if (account.Refused == before && _check.Withholds && !refused.QuotesNoRecord)
                    throw new OperationError(refused.Status, $"A record {RecordCheck.Withheld}");
                if (account.Refused == before) throw;
            }
        }
    }

    /// <summary>A batch that has begun is not cancelled, so that the job's account of it is true.</summary>
    private async Task<WriteOutcome> CommitAsync(WriteArguments records)
    {
        var (list, database) = writes.Encode(records, _check.Derived);
        if (_creation?.MayBeIn(records.Items.Span) == true) _creation.Keep(records.Items.Span, list);
        list.HeldTo(caller.Rules, database.Engine.Catalog);
        return new WriteOutcome(list, await writes.CommitAsync(database, list, caller.User, records.Confirmation, CancellationToken.None).ConfigureAwait(false));
    }

    private void Keep(IRecordFile file, LoadInput input, LoadAccount account, IJobProgress progress) => progress.Keep(account.ToJson(json =>
    {
        if (FileName is not null)
        {
            if (FileName.Length > 0) json.WriteString("file", FileName);
            json.WriteString("database", arguments.Database.Value);
            json.WriteString("table", arguments.Table.Value);
        }
        if (input.File is { } recognised)
        {
            json.WriteString("encoding", recognised.Encoding.WebName);
            if (recognised.IsPacked) json.WriteString("packed", "gzip");
        }
        if (!_check.Withholds) file.Describe(json);
    }));
}
