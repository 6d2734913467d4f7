using System.Text;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Data;
using Harper.Actors.Operations.Sql;
using Harper.Actors.Writing;
using Harper.Core.Callers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Host.Sql;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Data;

/// <summary>The loop and the results of the pipeline over a real engine, with a policy whose stages fail as each spec wishes.</summary>
public sealed class WritePipelineSpecs : IAsyncLifetime
{
    private static readonly NodeName Self = new("127.0.0.2");
    private static readonly CommitResult Stale = new CommitResult.Rejected(CommitRejection.StaleLoan, "rows have moved");

    private readonly OperationNode _node = new(more: (_, writes) =>
        [new SqlOperation(writes.Alone(), new SqlSettings(new OperationSettings(), Path.GetTempPath(), new PlaneShapes(), TimeProvider.System))]);

    private readonly Stages _stages = new();
    private readonly WritePipeline _pipeline;
    private double _now;

    public WritePipelineSpecs()
    {
        _pipeline = new WritePipeline(Self, new GeneratedKeys(_node.Databases, Self), NoConfirmation.Instance, MemoryBudget.Unbounded)
        {
            Now = () => _now,
            PauseAsync = (milliseconds, _) => Task.FromResult(_now += milliseconds),
        };
        _pipeline.Add(_stages);
    }

    private MemoryDatabase Database => _node.Databases.Open(DatabaseName.Data);

    public async ValueTask InitializeAsync() => await _node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");

    public ValueTask DisposeAsync()
    {
        _node.Dispose();
        return default;
    }

    [Theory]
    [InlineData(false, "it may or may not help to wait", "Untouched")]
    [InlineData(true, "the disk has failed. Nothing was written, because of that", "Undecided")]
    public async Task The_right_to_repeat_should_follow_from_the_case_whatever_the_words(bool isInDoubt, string words, string expected)
    {
        Database.Refuse = new CommitResult.Rejected(CommitRejection.NoRoom, words) { Case = isInDoubt ? WriteCase.Unknown : null };
        const string Insert = """{"operation":"insert","table":"dog","records":[{"id":1}]}""";
        string[] roads =
            [Insert, $$"""{"operation":"transaction","operations":[{{Insert}}]}""", """{"operation":"sql","sql":"INSERT INTO data.dog (id) VALUES (1)"}"""];
        foreach (var body in roads)
        {
            var answer = await _node.Dispatcher.RunAsync(
                Encoding.UTF8.GetBytes(body), OperationNode.Admin, CallOrigin.Http, TestContext.Current.CancellationToken);
            Assert.Equal((507, expected), (answer.Status, RepeatRules.OutcomeOf(answer.Status, answer.Case).ToString()));
        }
    }

    [Fact]
    public async Task A_failure_without_a_case_should_be_unavailable_before_the_decision_and_unknown_within_it()
    {
        _stages.Decide = _ => throw new OperationError(503, "nothing was written");
        var doubtful = await RunAsync(1);
        Assert.Equal((WriteCase.Unknown, WriteCase.Unknown, 1), (doubtful.Case, doubtful.Error!.Unwritten().Case, _stages.Decisions));
        _stages.Plan = _ => throw new OperationError(503, "it is not known who takes it");
        Assert.Equal(WriteCase.Unavailable, (await RunAsync(1)).Case);
    }

    [Fact]
    public async Task Setbacks_of_all_stages_should_share_one_deadline()
    {
        var plans = 0;
        _stages.Plan = _ => ++plans % 2 == 0 ? throw WriteResult.Replan("the rule has changed") : null;
        _stages.Decide = _ => Stale;
        var result = await RunAsync(1);
        Assert.Equal((WriteCase.Unavailable, 503), (result.Case, result.Error!.Status));
        Assert.InRange(_now, 20_000, 20_200);
        Assert.InRange(plans, 95, 115);

        (_now, _stages.Plan) = (0, _ => throw WriteResult.Replan("the rule has changed"));
        Assert.Equal(WriteCase.Unavailable, (await RunAsync(1)).Case);
        Assert.InRange(_now, 3000, 3200);
    }

    [Theory]
    [InlineData(10_000, true), InlineData(60_000, false)]
    public async Task A_write_should_wait_longer_for_rows_that_move_while_several_nodes_join(int movingMs, bool isWritten)
    {
        _stages.Decide = _ => _now < movingMs ? Stale : null;
        Assert.Equal(isWritten, (await RunAsync(1)).Error is null);
    }

    [Fact]
    public async Task A_new_plan_should_leave_out_the_parts_that_are_committed()
    {
        _stages.Plan = write => write.Writes.Count == 1 ? null : OneByOne(write);
        _stages.Decide = number => number is 2 or 4 ? Stale : null;
        var result = await RunAsync(1, 2, 3);
        Assert.Equal([true, true, true], result.OrThrow().Done);
        Assert.Equal((5, 3), (_stages.Decisions, Database.ReadLog(0, int.MaxValue).Transactions.Sum(entry => entry.Changes.Length)));
    }

    [Theory]
    [InlineData(1, CommitRejection.Stopping, "Unavailable", "no")]
    [InlineData(1, CommitRejection.StoreFailed, "Partial", "written: none; may or may not be written: 0; not written: 1-2")]
    [InlineData(2, CommitRejection.Stopping, "Partial", "written: 0; may or may not be written: none; not written: 1-2")]
    [InlineData(3, CommitRejection.StaleLoan, "Partial", "written: 0-1; may or may not be written: none; not written: 2")]
    public async Task A_split_write_that_fails_should_say_what_became_of_each_record(int from, CommitRejection reason, string expected, string words)
    {
        (_stages.Plan, _stages.Decide) = (OneByOne, number => number >= from ? new CommitResult.Rejected(reason, "no") : null);
        var result = await RunAsync(1, 2, 3);
        Assert.Equal(expected, result.Case.ToString());
        Assert.EndsWith(words, result.Error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_write_that_no_policy_concerns_should_allocate_only_what_the_writer_needs()
    {
        var (database, writes) = (Database, ListOf(1));
        (_stages.IsConcerned, database.Refuse) = (false, WriteResult.Nothing.Written);
        var bare = BytesOf(() => database.CommitAsync(writes.ToRequest(null)));
        Assert.Equal(bare, BytesOf(() => _pipeline.CommitForWritersTurnAsync(database, writes, null)));
        Assert.Equal(bare + BytesOf(() => Task.FromResult(database)), BytesOf(() => _pipeline.CommitAsync(database, writes, null, default, default)));

        static long BytesOf(Func<Task> run)
        {
            _ = run();
            var before = GC.GetAllocatedBytesForCurrentThread();
            _ = run();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Theory]
    [InlineData(503, "A record of 'dog' may not be stored on b now, so nothing was written: try again", "Replan")]
    [InlineData(503, "The database is stopping.", "Unavailable")]
    [InlineData(503, "The request may or may not have taken effect: the leader gave no answer", "Unknown")]
    [InlineData(507, "Database 'data' takes no writes: full. It is not known yet whether this one is kept; reads go on.", "Unknown")]
    [InlineData(502, "No holder answers. Nothing was written, because a generated key might be taken", "Unavailable")]
    [InlineData(504, "Timed out", "Unknown")]
    [InlineData(412, "The value 'may or may not' has changed", "Refused")]
    public void Only_the_answer_of_an_earlier_release_should_be_read_by_its_words(int status, string words, string expected)
    {
        var outcome = new PassedOutcome(WriteResult.Of(new OperationError(status, words) { Case = WriteCase.Partial }), []);
        Assert.Equal(expected, PassedOutcome.Read(outcome.Write(statesCase: false).Span).Result.Case.ToString());
        Assert.Equal(WriteCase.Partial, PassedOutcome.Read(outcome.Write(statesCase: true).Span).Result.Case);
    }

    private static WritePlan OneByOne(PendingWrite write) =>
        new([.. Enumerable.Range(0, write.Writes.Count).Select(at => new WritePart([at], [Self]))], "node");

    private static WriteList ListOf(params int[] keys)
    {
        var writes = new WriteList(100, 1 << 20);
        foreach (var key in keys) writes.Add(new LocalWrite(new TableName("dog"), KeyCodec.FromNumber(key), WriteMode.Insert, Records.Record(("id", key))));
        return writes;
    }

    private Task<WriteResult> RunAsync(params int[] keys) => _pipeline.RunAsync(new PendingWrite(Database, ListOf(keys), null, default, default));

    private sealed class Stages : WritePolicy
    {
        public bool IsConcerned { get; set; } = true;

        public Func<PendingWrite, WritePlan?> Plan { get; set; } = _ => null;

        /// <summary>Gets the number of the decision, from 1. Null: the writer decides.</summary>
        public Func<int, CommitResult?> Decide { get; set; } = _ => null;

        public int Decisions { get; private set; }

        public override bool Concerns(IDatabaseHandle database, WriteList writes) => IsConcerned;

        public override ValueTask<WritePlan?> PlanAsync(PendingWrite write) => new(Plan(write));

        public override Task<CommitResult>? DecideAsync(PendingWrite write, CommitRequest.Local request) =>
            Decide(++Decisions) is { } result ? Task.FromResult(result) : null;
    }
}
