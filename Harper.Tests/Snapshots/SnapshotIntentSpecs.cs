using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Snapshots;

/// <summary>A new voter gets a large transaction (ADR 46) twice: in a snapshot, and from its Raft log.</summary>
[Slow]
public sealed class SnapshotIntentSpecs : IDisposable
{
    private const int Commits = 9;
    private const string Before = "id=a n=0, id=b n=0", After = "id=b n=1";

    private readonly SnapshotPair _pair = new();
    private readonly Declaring _leader = new(Guid.NewGuid());
    private readonly List<Decision> _log = [];

    public static TheoryData<int, int, int> Moments => new() { { 4, 0, 7 }, { 4, 1, 7 }, { 6, 1, 4 }, { 7, 1, Commits }, { Commits, 1, 1 } };

    private TestDatabase Source => _pair.Source;

    private TestDatabase Receiver => _pair.Receiver;

    public void Dispose() => _pair.Dispose();

    [Theory]
    [MemberData(nameof(Moments))]
    public void The_receiver_should_show_all_of_it_or_nothing(int inSnapshot, int beforeCopy, int beforeSwap)
    {
        foreach (var request in History())
        {
            Assert.IsType<CommitResult.Written>(_leader.Decide(Source.Engine, Source.Commit, ++Source.Now, request.Writes, request.Resolves));
            _log.Add(_leader.Decision!);
            if (_log.Count != inSnapshot) continue;
            Source.Commit(new CommitRequest.Settle(Source.Engine.Positions.Head));
            Apply(beforeCopy, "");
            _pair.BeginCopy();
            _pair.Transfer();
        }

        Apply(beforeSwap, "", Before, After);
        _pair.Install();
        Apply(Commits, Before, After);
        Receiver.Commit<CommitResult.Applied>(new CommitRequest.CopyComplete(Receiver.Engine.Positions.Copy!, null));
        Apply(Commits, Before, After);
        Assert.Equal(After, Shown());
        Assert.Equal(Source.Engine.Positions.Through, Receiver.Engine.Positions.Through);
    }

    private static CommitRequest.Local Request(params IEnumerable<LocalWrite> writes) => new([.. writes], "me");

    /// <summary>The transaction deletes one row and updates another, each in its own batch.</summary>
    private IEnumerable<CommitRequest.Local> History()
    {
        yield return Request(Declaring.Changing(Source.Engine.Catalog, schema => schema.With(Declaring.Table("t", "n"))).Writes);
        yield return Request(Declaring.Put("t", "a", ("n", 0)), Declaring.Put("t", "b", ("n", 0)));

        var (table, name) = (Source.Engine.Catalog.Schema.Table("t")!, HiddenTables.IntentsOf("t", Guid.NewGuid()));
        var intents = table.Emptied() with { StagedAs = name.Value, Intents = new IntentState(Guid.NewGuid(), 0, VersionOf(table), "me") };
        var unchanged = new WriteCondition { UnmodifiedSince = _leader.Last.Version };
        yield return Request(new SchemaRow(intents.RowKey, intents).ToWrite());
        yield return Request(Declaring.Put(name.Value, "a", ("/deleted", true)) with { Condition = unchanged });
        yield return Request(Declaring.Put(name.Value, "b", ("n", 1)) with { Condition = unchanged });

        var stored = Source.Engine.Catalog.Hidden[name];
        yield return Request(new SchemaRow(intents.RowKey, WriteIntents.Committed(stored.Declaration!), VersionOf(intents)).ToWrite());
        yield return Request(Declaring.Put("t", "a") with { Mode = WriteMode.Delete }) with { Resolves = name };
        yield return Request(Declaring.Put("t", "b", ("n", 1))) with { Resolves = name };
        yield return IntentResolution.Drop(Source.Engine.Catalog, [stored]);

        double VersionOf(TableDeclaration declared) => Source.Engine.Catalog.Schema.Versions[declared.RowKey];
    }

    private void Apply(int count, params string[] allowed)
    {
        foreach (var decision in _log.Take(count))
        {
            var through = Receiver.Engine.Positions.Through.GetValueOrDefault(decision.Last.Origin);
            foreach (var request in decision.CommitsFor(Receiver.Engine.Catalog, through) ?? []) Receiver.Commit(request);
            Assert.Contains(Shown(), allowed);
        }
    }

    private string Shown()
    {
        using var view = Receiver.Engine.OpenView(Receiver.Now);
        return view.Catalog.Find(new TableName("t")) is { } table ? string.Join(", ", Declaring.Rows(view, table)) : "";
    }
}
