using System.Text;
using Harper.Actors.Callers;
using Harper.Core.Agreement;
using Harper.Core.Callers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Host.Http.ShortWay;
using Xunit;

namespace Harper.Tests.Moving;

public sealed class SessionRuleSpecs
{
    private const string Head = "POST / HTTP/1.1\r\nHost: a\r\nFIRSTContent-Length: 2\r\nAccept: */*\r\nLAST\r\n{}";

    [Fact]
    public void A_token_should_keep_the_newest_version_of_its_newest_marks()
    {
        var token =
            new SessionToken(7, [new(1, 500), new(2, 1)]).With([new(1, 2), .. Enumerable.Range(3, 200).Select(key => new SessionMark((ulong)key, key))]);
        var read = SessionToken.Parse(token.Utf8)!;
        Assert.Equal((7UL, SessionToken.MostLetters), (read.Issuer, token.Text.Length));
        Assert.Equal([500, .. Enumerable.Range(104, 99).Reverse()], read.Marks.Select(mark => mark.Version));
        Assert.Null(SessionToken.Parse([.. token.Utf8, .. "AAAAAAAAAAAAAAAAAAAAA"u8]));
    }

    [Fact]
    public void A_full_token_should_keep_the_newest_mark_of_each_node()
    {
        SessionMark[] quiet = [MarkOf(1, "quiet"), MarkOf(2, "quiet")], busy = [.. Enumerable.Range(3, 100).Select(number => MarkOf(number, "busy"))];
        using var client = new Harper.Client.HarperClient("http://127.0.0.1:1", "", "");
        foreach (var marks in new[] { quiet, busy }) client.JoinSession(new SessionToken(7, marks).Text);

        Assert.All(
            [new SessionToken(7, quiet).With(busy), SessionToken.Parse(Encoding.ASCII.GetBytes(client.Session!))!],
            token => Assert.Equal([quiet[1], .. busy[1..]], token.Marks.OrderBy(mark => mark.Version)));

        static SessionMark MarkOf(int number, string node) => new(SessionMark.KeyOf(new DatabaseName($"d{number}"), new NodeName(node)), number);
    }

    [Fact]
    public void A_client_should_keep_what_its_threads_have_seen_in_whatever_order_their_answers_come()
    {
        using var client = new Harper.Client.HarperClient("http://127.0.0.1:1", "", "");
        client.JoinSession(new SessionToken(7, [new(1, 5), new(2, 9)]).Text);
        client.JoinSession(new SessionToken(8, [new(1, 6), new(2, 3), new(3, -4)]).Text);
        var merged = SessionToken.Parse(Encoding.ASCII.GetBytes(client.Session!))!;
        Assert.Equal(0UL, merged.Issuer);
        Assert.Equal([new(1, 6), new(2, 9), new(3, -4)], merged.Marks.OrderBy(mark => mark.Key));
        Assert.Throws<ArgumentException>(() => client.JoinSession("a\r\nb"));
    }

    [Theory]
    [InlineData("", "", "|")]
    [InlineData("X-Harper-Session: aB-_\r\n", "x-harper-request: 1-b\r\n", "aB-_|1-b")]
    [InlineData("", "X-Harper-Request: 1-b\r\nX-Harper-Session: s\r\n", "s|1-b")]
    [InlineData("X-Harper-Session: a\r\n", "X-Harper-Session: b\r\n", null)]
    [InlineData("X-Harper-Session:a\r\n", "", null)]
    [InlineData("X-Harper-Session: a b\r\n", "", null)]
    [InlineData("X-Harper-Session: a\nOther: b\r\n", "", null)]
    [InlineData("", "Other: b\r\n", null)]
    public void A_head_should_fit_with_one_plain_line_of_each_varying_header(string first, string last, string? expected)
    {
        var request = With(first, last);
        var fits = RequestHead.Of(With("X-Harper-Session: old\r\n", ""))!.Fits(request, out var parts);
        Assert.Equal(expected, fits ? $"{Encoding.ASCII.GetString(request[parts.Session])}|{Encoding.ASCII.GetString(request[parts.Name])}" : null);
        if (fits) Assert.Equal("{}"u8.ToArray(), request[parts.Body]);
        Assert.Null(RequestHead.Of(With("X-Harper-Session:odd\r\n", "")));

        static byte[] With(string first, string last) =>
            Encoding.ASCII.GetBytes(Head.Replace("FIRST", first, StringComparison.Ordinal).Replace("LAST", last, StringComparison.Ordinal));
    }

    [Fact]
    public void A_ledger_should_know_what_it_may_have_forgotten_and_forget_nothing_that_runs()
    {
        var ledger = new RequestLedger(mostBytes: 3000, completeFrom: 10);
        var running = ledger.TryBegin(Id(11))!;
        for (var began = 12; began < 100; began++) ledger.End(ledger.TryBegin(Id(began))!, WriteOutcomeKind.Ran, new KeptAnswer(200, [1]));
        Assert.False(ledger.Bar(Id(11), null, out _)!.IsCompleted);
        Assert.True(ledger.Bar(Id(99), null, out _)!.IsCompleted);
        foreach (var (began, mayBeForgotten) in new[] { (9, true), (12, true), (100, false) })
        {
            Assert.True(ledger.Bar(Id(began), null, out var entry) is null);
            Assert.Equal(mayBeForgotten, entry.IsInDoubt);
        }
        Assert.Null(ledger.TryBegin(Id(100)));
        ledger.End(running, WriteOutcomeKind.Undecided, null);
        Assert.True(running.IsInDoubt);
    }

    [Fact]
    public void A_first_attempt_should_not_run_when_the_ledger_has_had_no_room_for_its_promise()
    {
        var (ledger, now) = (new RequestLedger(mostBytes: 3000, completeFrom: 0), RequestLedger.Now);
        _ = ledger.Bar(Id(now - 100), null, out _);
        for (var began = now - 99; began < now; began++) ledger.End(ledger.TryBegin(Id(began))!, WriteOutcomeKind.Ran, new KeptAnswer(200, [1]));

        Assert.Null(ledger.TryBegin(Id(now - 100)));
        Assert.NotNull(ledger.TryBegin(Id(now - 90) with { User = "a client whose clock is behind" }));
    }

    [Fact]
    public void A_snapshot_of_the_decided_names_should_keep_those_of_repeats_and_say_what_it_leaves_out()
    {
        var (stamp, names, restored) = (new Stamp(1, new NodeName("o")), new DecidedNames(), new DecidedNames());
        var (first, repeat) = (WriteName.Of(Id(7), isInDoubt: false), WriteName.Of(Id(5), isInDoubt: true));
        var verdict = new Verdict(stamp, new CommitResult.Rejected(CommitRejection.ConditionFailed, "no"));
        var decision = new Decision(DatabaseName.Data, stamp, stamp, "group", 0) { Names = [new(first, verdict.Write()), new(repeat, verdict.Write())] };
        names.Take(Decision.Read(decision.With([]).Bytes));
        Assert.Equal((verdict, 0), (names.Find(first), names.Forgotten));
        restored.Take(Decision.Read((decision with { Names = names.Repeats, Forgotten = names.Newest }).With([]).Bytes));
        Assert.Equal((null, verdict, 7), (restored.Find(first), restored.Find(repeat), restored.Forgotten));
    }

    [Fact]
    public void The_leader_should_doubt_a_first_attempt_whose_repeat_it_may_have_forgotten()
    {
        var (stamp, names) = (new Stamp(5000, new NodeName("o")), new DecidedNames());
        var verdict = new Verdict(stamp, new CommitResult.Rejected(CommitRejection.ConditionFailed, "no")).Write();
        var repeats = Enumerable.Range(1, 1000).Prepend(1_000_000).Select(began => new NamedVerdict(WriteName.Of(Id(began), isInDoubt: true), verdict));
        names.Take(new Decision(DatabaseName.Data, stamp, stamp, "group", 0) { Names = [.. repeats] });

        Assert.True(names.MayHaveForgotten(WriteName.Of(Id(1), isInDoubt: false)));
        Assert.False(names.MayHaveForgotten(WriteName.Of(Id(5001), isInDoubt: false)));

        var (snapshot, restored) = (new Decision(DatabaseName.Data, stamp, stamp, "group", 0) { Names = names.Repeats }, new DecidedNames());
        restored.Take(Decision.Read(snapshot.With([]).Bytes));
        Assert.True(restored.MayHaveForgotten(WriteName.Of(Id(1), isInDoubt: false)));
        Assert.False(restored.MayHaveForgotten(WriteName.Of(Id(5001), isInDoubt: false)));
    }

    [Fact]
    public void A_repeat_that_another_has_overtaken_should_not_run()
    {
        var (ledger, asker) = (new RequestLedger(3000, 0), new object());
        _ = ledger.Bar(Id(1), asker, out var entry);
        _ = ledger.Bar(Id(1), null, out _);
        Assert.False(ledger.TryRun(entry, asker));
    }

    [Theory]
    [InlineData("""{"operation":"upsert","table":"t","records":[{"id":1,"n":{"a":1}}]}""", true)]
    [InlineData("""{"operation":"transaction","operations":[{"operation":"delete","table":"t","ids":[1]}]}""", true)]
    [InlineData("""{"operation":"update","table":"t","records":[{"id":1,"n":{"__op__":"add","value":1}}]}""", false)]
    [InlineData("""{"operation":"insert","table":"t","records":[{"id":1},{"id":null}]}""", false)]
    [InlineData("""{"operation":"transaction","operations":[{"operation":"check","table":"t","id":1,"version":null}]}""", false)]
    [InlineData("""{"operation":"publish","table":"t","messages":[{"value":1}]}""", false)]
    [InlineData("""{"operation":"sql","sql":"UPDATE t SET n = n + 1"}""", false)]
    public void Only_a_write_of_plain_values_under_given_keys_should_run_in_doubt(string operation, bool runs) => Assert.Equal(
        runs,
        DoubtfulRepeat.Harmless == RepeatRules.Judge(
            OperationFields.ParseBody(Encoding.UTF8.GetBytes(operation)),
            (_, name) => new TableDefinition { Id = 1, Name = name, PrimaryKey = "id", Incarnation = Guid.Empty, Attributes = [] }));

    private static RequestId Id(long began) => new($"{began}-a", began, "ann", 0);
}
