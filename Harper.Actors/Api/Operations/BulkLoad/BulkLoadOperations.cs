using System.Globalization;
using Harper.Actors.Borders;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Operations.Data;
using Harper.Actors.Platforms;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using Harper.Core.Outside;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>
/// Operations that load many records as jobs (R-BLK-01 to 07). Each supplies its file, and <see cref="RecordLoad"/> does the rest. All jobs except those of
/// <c>csv_data_load</c> resume after the node was stopped or killed, because their file can be read again.
/// </summary>
public sealed class BulkLoadOperations : IOperationFamily
{
    private static readonly string[] Extensions = [".csv", ".json"];

    private readonly IDatabaseDirectory _databases;
    private readonly IJobs _jobs;
    private readonly ICsvReader _csv;
    private readonly TableWrites _writes;
    private readonly OutboundPolicy _outbound;
    private readonly string _keys;
    private readonly ResumableJobs _resumable;
    private readonly IObjectStore? _objects;

    /// <summary>The form that compiled programs call.</summary>
    public BulkLoadOperations(IDatabaseDirectory databases, IJobs jobs, ICsvReader csv, TableWrites writes, OutboundPolicy outbound, string keys)
        : this(databases, jobs, csv, writes, outbound, keys, resumable: null) { }

    /// <param name="outbound">The addresses that <c>csv_url_load</c> and <c>import_from_s3</c> may fetch from.</param>
    /// <param name="keys">The folder of keys; <c>csv_file_load</c> refuses its files.</param>
    /// <param name="resumable">Null: these operations start their own jobs, which are not resumed.</param>
    /// <param name="objects">Null: there is no <c>import_from_s3</c>.</param>
    public BulkLoadOperations(
        IDatabaseDirectory databases, IJobs jobs, ICsvReader csv, TableWrites writes, OutboundPolicy outbound, string keys, ResumableJobs? resumable = null, IObjectStore? objects = null)
    {
        (_databases, _jobs, _csv, _writes, _outbound, _keys, _objects) = (databases, jobs, csv, writes, outbound, keys, objects);
        _resumable = resumable ?? new ResumableJobs(jobs, Path.Combine(keys, "jobs"));
        _resumable.Add("csv_file_load", LoadFileAsync);
        _resumable.Add("csv_url_load", LoadUrlAsync);
        if (objects is not null) _resumable.Add("import_from_s3", LoadObjectAsync);
    }

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.OfRole("csv_data_load", LoadArguments.ParseData, Demand, async (arguments, call, _) =>
        {
            RequireTable(arguments.Load);
            return await OperationAnswer.AsJobAsync(_jobs, call, (progress, stopping) =>
                LoadOf(arguments.Load, call).RunAsync(new LoadInput(arguments.Open, null), null, progress, stopping)).ConfigureAwait(false);
        }),

        // Only for super_users: a role that may write a table may not therefore read this node's files, or fetch what only this node can reach.
        OperationEntry.Of("csv_file_load", OperationAccess.SuperUser, LoadArguments.ParseFile, (arguments, call, _) =>
        {
            LocalFile.Require(arguments.Source, _keys);
            return StartAsync(arguments.Load, call);
        }),
        OperationEntry.Of("csv_url_load", OperationAccess.SuperUser, LoadArguments.ParseUrl, (arguments, call, _) => StartAsync(arguments.Load, call)),
        .. _objects is null ? (OperationEntry[])[] : [OperationEntry.Of("import_from_s3", OperationAccess.SuperUser, ParseObject, (arguments, call, _) => StartAsync(arguments.Load, call))],
    ];

    /// <summary>What the caller's role must allow. It is found from the file's header before the job starts, and the job writes no other columns.</summary>
    private AccessDemand Demand((LoadArguments Load, Func<TextReader> Open) arguments)
    {
        var load = arguments.Load;
        var (sample, isWhole) = new LoadInput(arguments.Open, null).Sample();
        var table = _databases.Find(load.Database)?.Engine.Catalog.Find(load.Table);
        return AccessDemand.Of(load.Database, load.Table, DataOperations.Needed(load.Mode), CsvHeader.Find(_csv, sample, isWhole, table, load.Options)?.Columns.Names);
    }

    private ValueTask<OperationAnswer> StartAsync(LoadArguments load, OperationCall call)
    {
        RequireTable(load);
        if (call.Operation != "csv_file_load") RefuseDownload(load);
        return _resumable.StartAsync(call);
    }

    private void RefuseDownload(LoadArguments load)
    {
        if (!_databases.IsOutside(load.Database, load.Table)) return;
        throw OperationError.Bad(Exclusions.WordsOf(TableFeature.Download, load.Table.Value));
    }

    private void RequireTable(LoadArguments load) => _databases.Require(load.Database, 400).Require(load.Table, 400);

    private async Task<string> LoadFileAsync(OperationCall call, JobMemory memory, IJobProgress progress, CancellationToken stopping)
    {
        var (load, path) = LoadArguments.ParseFile(call);
        var info = FileVersion.Of(path).GetValueOrDefault();
        var source = string.Create(CultureInfo.InvariantCulture, $"{info.Length} bytes of {info.WrittenUtc:O}");
        if (memory.Progress.IsWriting && memory.Progress.Source != source)
            throw OperationError.Bad($"The node was stopped after {memory.Progress.Loaded} records were loaded, and {path} has changed since: load it again with 'action': 'upsert'");
        memory.Remember(memory.Progress with { Source = source });
        return await LoadAsync(load, call, () => LocalFile.Open(path), null, memory, progress, stopping).ConfigureAwait(false);
    }

    private async Task<string> LoadUrlAsync(OperationCall call, JobMemory memory, IJobProgress progress, CancellationToken stopping)
    {
        var (load, source) = LoadArguments.ParseUrl(call);
        if (!memory.Progress.HasFile)
        {
            RefuseDownload(load);
            var charset = await Download.GetAsync(source, _outbound, memory.FilePath, stopping).ConfigureAwait(false);
            memory.Remember(memory.Progress with { HasFile = true, Source = charset });
        }
        return await LoadAsync(load, call, () => File.OpenRead(memory.FilePath), memory.Progress.Source, memory, progress, stopping).ConfigureAwait(false);
    }

    private async Task<string> LoadObjectAsync(OperationCall call, JobMemory memory, IJobProgress progress, CancellationToken stopping)
    {
        var (load, place) = ParseObject(call);
        if (!memory.Progress.HasFile)
        {
            RefuseDownload(load);
            await _objects!.DownloadAsync(
                place, _outbound, memory.FilePath, memory.Progress.Source, version => memory.Remember(memory.Progress with { Source = version }),
                (fetched, all) => progress.Report($"fetched {fetched} of {all} bytes"), stopping).ConfigureAwait(false);
            memory.Remember(memory.Progress with { HasFile = true });
        }
        return await LoadAsync(load, call, () => File.OpenRead(memory.FilePath), null, memory, progress, stopping).ConfigureAwait(false);
    }

    private Task<string> LoadAsync(LoadArguments load, OperationCall call, Func<Stream> open, string? charset, JobMemory memory, IJobProgress progress, CancellationToken stopping) =>
        LoadOf(load, call).RunAsync(LoadInput.Of(LoadedFile.Recognise(() => new StoppableStream(open(), stopping), load.Options, _csv, charset)), memory, progress, stopping);

    /// <summary>A URL is not named in the job's result, because it may hold a secret.</summary>
    private RecordLoad LoadOf(LoadArguments load, OperationCall call) =>
        new(_databases, _csv, _writes, load, call.Caller) { FileName = Path.GetFileName(call.Fields.Text("file_path")) ?? "" };

    private static (LoadArguments Load, ObjectPlace Place) ParseObject(OperationCall call) => LoadArguments.Parse(call, check =>
    {
        var place = ObjectPlace.Parse(check);
        var name = place.Key.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) ? place.Key[..^3] : place.Key;
        if (name.Length > 0 && !Extensions.Contains(Path.GetExtension(name), StringComparer.OrdinalIgnoreCase))
            check.Problem("S3 key must include one of the following valid file extensions - '.csv', '.json'");
        return place;
    });
}
