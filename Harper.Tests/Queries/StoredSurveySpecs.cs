using Harper.Core.Commit;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>What searches have learnt of an attribute holds after a restart, or is gone: it is never out of date.</summary>
public sealed class StoredSurveySpecs : IDisposable
{
    private readonly TestDatabase _database = new();

    public StoredSurveySpecs()
    {
        _database.Write(Records.Insert("k0", ("a", 1), ("b", 1)), Records.Insert("k1", ("b", 2)));
        Survey("a");
    }

    public void Dispose() => _database.Dispose();

    [Fact]
    public void A_survey_should_come_back_with_all_that_later_writes_have_added()
    {
        Assert.Equal((ValueKinds.Numbers | ValueKinds.Missing, 1), Reopened());
        _database.Write(Records.Insert("k2", ("a", "text")), Records.Insert("k3", ("b", 3)));
        Assert.Equal((ValueKinds.Numbers | ValueKinds.Missing | ValueKinds.Texts, 2), Reopened());
        _database.Write([.. Enumerable.Range(0, AttributeSurvey.MaxOddKeys).Select(id => Records.Insert($"m{id}", ("b", id)))]);
        Assert.Equal((ValueKinds.Numbers | ValueKinds.Missing | ValueKinds.Texts, null), Reopened());
    }

    [Fact]
    public void A_survey_that_was_dropped_should_not_come_back_after_writes_that_it_has_missed()
    {
        Survey("b");
        using (var view = _database.Engine.OpenView(_database.Now)) view.StoreOf(_database.Table)!.State.Surveys.Forget(Known("a")!);
        _database.Write(Records.Insert("k2", ("a", "text")));
        Assert.Null(Reopened());
        Assert.NotNull(Known("b"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_survey_should_count_after_an_earlier_version_has_written_or_an_entry_is_damaged(bool isDamaged)
    {
        using (var batch = _database.Store.CreateBatch())
        {
            using (var entries = _database.Store.Cursor(Family.Meta))
            {
                entries.SeekForPrevious([(byte)MetaKind.Survey + 1]);
                if (isDamaged) batch.Put(Family.Meta, entries.Key, "none"u8);
                else MetaKeys.Put(batch, [(byte)MetaKind.LogBytes], new ByteBuilder(16).Number(_database.Engine.Counts.LogBytes));
            }

            _database.Store.Write(batch, sync: true);
        }

        Assert.Null(Reopened());
        Survey("b");
        Assert.Null(Reopened());
        Assert.NotNull(Known("b"));
    }

    [Fact]
    public void A_table_that_is_spread_should_leave_no_key_in_a_survey()
    {
        _database.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, null)]));
        using (var entries = _database.Store.Cursor(Family.Meta))
        {
            entries.Seek([(byte)MetaKind.Survey]);
            entries.Next();
            Assert.False(entries.Valid && MetaKeys.Kind(entries.Key) == MetaKind.Survey);
        }

        Assert.Equal((ValueKinds.Numbers | ValueKinds.Missing, null), Reopened());
    }

    [Fact]
    public void Searches_should_keep_a_survey_while_a_check_of_kinds_renews_it()
    {
        _database.Write(Records.Insert("k2", ("a", "text")));
        _database.Write(Records.Update("k2", ("a", 2)));
        using var earlier = _database.Engine.OpenView(_database.Now);
        _database.Write(Records.Insert("k3", ("a", 3)));
        Assert.Equal(KindVerdict.TooEarly, Check(earlier));
        Assert.True(Known("a")?.Has(ValueKinds.Texts));

        using var later = _database.Engine.OpenView(_database.Now);
        Assert.Equal(KindVerdict.Fits, Check(later));
        _database.Write(Records.Insert("k4", ("a", true)));
        Assert.Equal((ValueKinds.Numbers | ValueKinds.Missing | ValueKinds.Booleans, 1), Reopened());

        KindVerdict Check(IReadView view) => KindCheck.Step(view.StoreOf(_database.Table)!, [new KindCheck("a", ValueKinds.Texts)])[0];
    }

    private void Survey(string attribute)
    {
        using var view = _database.Engine.OpenView(_database.Now);
        var store = view.StoreOf(_database.Table)!;
        Assert.NotEmpty(store.State.Surveys.Advance(store, [_database.Table.Find(attribute)!], long.MaxValue).ToList());
        _database.Commit(new CommitRequest.Positions([]));
    }

    private AttributeSurvey? Known(string attribute)
    {
        using var view = _database.Engine.OpenView(_database.Now);
        var store = view.StoreOf(_database.Table)!;
        return store.State.Surveys.Known(_database.Table.Find(attribute)!, store.Commits);
    }

    private (ValueKinds, int?)? Reopened()
    {
        _database.Reopen();
        return Known("a") is { } survey ? (survey.Kinds, survey.OddKeys()?.Length) : null;
    }
}
