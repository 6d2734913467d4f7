using System.Globalization;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Actors.Operations.Jobs;

/// <summary>
/// Shows and cancels the jobs of this node (R-JOB-02, R-JOB-03). They are rows of <c>system.hdb_job</c>, which never leave the node. A job's message may quote
/// records, so a job exists only for its own user and for super_users.
/// </summary>
public sealed class JobOperations(IDatabaseDirectory databases) : IOperationFamily
{
    private static readonly TableName Table = new("hdb_job");

    /// <summary>Null: there is no <c>cancel_job</c>.</summary>
    internal IJobs? Jobs { get; init; }

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("get_job", OperationAccess.Anyone, ParseId, Get),
        OperationEntry.Of("search_jobs_by_start_date", OperationAccess.SuperUser, ParseRange, Search),
        .. Jobs is null ? (OperationEntry[])[] : [OperationEntry.OfRole("cancel_job", ParseId, _ => AccessDemand.Nothing, CancelAsync)],
    ];

    private bool MaySee(Caller caller, JobRow job) =>
        caller.SuperUser || (job.User is not null && job.User == caller.User && TokenOwners.Admits(job.Owner, caller, databases));

    private async ValueTask<OperationAnswer> CancelAsync(string id, OperationCall call, CancellationToken cancellation)
    {
        var table = new JobTable(databases.Require(DatabaseName.System, 404));
        if (!Guid.TryParse(id, out _) || table.Find(id) is not { } job || !MaySee(call.Caller, job))
            throw OperationError.NotFound($"This node has no job with id {id}: a job is known only to the node that runs it");
        await Jobs!.CancelAsync(id, call.Caller.User ?? "a super_user").ConfigureAwait(false);
        return table.Find(id) switch
        {
            { CancelledBy: not null, Status: JobStatus.Error } => OperationAnswer.Message($"Job {id} was cancelled"),
            { CancelledBy: not null } => OperationAnswer.Message($"Job {id} was cancelled, and ends after its present step"),
            { Status: JobStatus.Complete or JobStatus.Error } ended => throw new OperationError(409, $"Job {id} has ended already, with the status {ended.Status}"),
            _ => throw new OperationError(503, $"The cancellation of job {id} is not written down yet: call again"),
        };
    }

    private static string ParseId(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var id = check.Required("id");
        check.Throw();
        return id;
    }

    private static (double From, double To) ParseRange(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var range = (Date(check, "from_date"), Date(check, "to_date"));
        check.Throw();
        return range;
    }

    private static double Date(FieldCheck check, string name)
    {
        var text = check.Required(name);
        if (text.Length == 0) return 0;
        if (DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var date)) return date.ToUnixTimeMilliseconds();
        check.Problem($"'{name}' must be a valid date");
        return 0;
    }

    private ValueTask<OperationAnswer> Get(string id, OperationCall call, CancellationToken cancellation) =>
        Answer((view, table, writer) =>
        {
            if (NameKey.Of(id) is { } key && view.TryRead(table, key, out var job) && MaySee(call.Caller, JobTable.Read(job.Record)))
                Write(writer, job.Record, converted: false);
        });

    private ValueTask<OperationAnswer> Search((double From, double To) range, OperationCall call, CancellationToken cancellation) =>
        Answer((view, table, writer) =>
        {
            using var jobs = view.Scan(table);
            while (jobs.MoveNext())
            {
                var record = jobs.Current.Record;
                if (StartOf(record) is { } started && started >= range.From && started <= range.To && MaySee(call.Caller, JobTable.Read(record)))
                    Write(writer, record, converted: true);
            }
        });

    private ValueTask<OperationAnswer> Answer(Action<IReadView, TableDefinition, Utf8JsonWriter> write) =>
        ValueTask.FromResult(new OperationAnswer(200, writer =>
        {
            writer.WriteStartArray();
            var system = databases.Find(DatabaseName.System);
            using var view = system?.OpenView();
            if (view?.Catalog.Find(Table) is { } table) write(view, table, writer);
            writer.WriteEndArray();
        }));

    private static void Write(Utf8JsonWriter writer, in EncodedRecord job, bool converted)
    {
        writer.WriteStartObject();
        var attributes = new RecordReader(job);
        while (attributes.MoveNext())
        {
            if (attributes.Name.StartsWith("__", StringComparison.Ordinal)) continue;
            writer.WritePropertyName(attributes.Name);
            JsonRecordWriter.WriteValue(attributes.Value, writer);
        }

        if (converted)
        {
            if (Time(job, "start_datetime") is null && StartOf(job) is { } created) writer.WriteNumber("start_datetime", created);
            WriteConverted(writer, "start_datetime", StartOf(job));
            WriteConverted(writer, "end_datetime", Time(job, "end_datetime"));
        }

        writer.WriteEndObject();
    }

    /// <summary>A job that waits for its turn is listed by the time of its call, so that it can be found and cancelled.</summary>
    private static double? StartOf(in EncodedRecord job) => Time(job, "start_datetime") ?? Time(job, "created_datetime");

    private static void WriteConverted(Utf8JsonWriter writer, string name, double? milliseconds)
    {
        if (milliseconds is { } time)
            writer.WriteString($"{name}_converted", DateTimeOffset.FromUnixTimeMilliseconds((long)time).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
    }

    private static double? Time(in EncodedRecord job, string name)
    {
        if (!RecordReader.TryFind(job, name, out var value)) return null;
        var reader = new ValueReader(value);
        return reader.Kind == ValueKind.Number ? reader.ReadNumber() : null;
    }
}
