using System.Text;
using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Messages;

/// <summary>Messages as entries of the log (rule 35), and the properties of retained publishes (rule 37).</summary>
public sealed class LocalMessageSpecs : IDisposable
{
    private static readonly RecordKey Rex = KeyCodec.FromText("rex");
    private readonly TestDatabase _database = new();

    public void Dispose() => _database.Dispose();

    [Fact]
    public void Messages_to_one_key_should_be_logged_one_by_one_and_change_no_row()
    {
        _database.Write(Insert("rex", ("age", 4)));
        var (row, attributes) = (_database.Row("rex")!, _database.Table.Attributes);
        _database.Write(_database.Publish("rex", """{"a":1}"""), _database.Publish("rex", "\"woof\""), _database.Publish("none", "[1,2]", "qos"));
        _database.Reopen();

        Assert.Equal(["""{"a":1}""", "\"woof\"", "[1,2]"], _database.Heard());
        Assert.Equal("qos"u8, Message.Of(_database.Log()[^1].Changes[2].Change.Value).Properties.Span);
        Assert.Equal((row.Latest, "age=4 id=rex"), (_database.Row("rex")!.Latest, _database.Read("rex")));
        Assert.Null(_database.Row("none"));
        Assert.Equal(attributes.Length, _database.Table.Attributes.Length);
    }

    [Fact]
    public void A_refused_transaction_should_publish_nothing_and_only_a_message_should_raise_the_format()
    {
        var refused = _database.Commit(new CommitRequest.Local([_database.Publish("rex", "1"), Insert("rex") with { Condition = WriteCondition.Known }], null));
        Assert.IsType<CommitResult.Rejected>(refused);
        Assert.Empty(_database.Heard());
        Assert.Equal(MetaKeys.Format, Format());

        _database.Write(_database.Publish("rex", "1"));
        Assert.Equal(MetaKeys.MessageFormat, Format());
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 254)]
    [InlineData(70_000, 70_000)]
    public void Bytes_and_properties_of_any_length_should_come_back(int length, int properties)
    {
        var bytes = Enumerable.Range(0, length).Select(i => (byte)i).ToArray();
        var write = MessageEncoder.Of(_database.Table).Encode(Message.TableKey, bytes, "image/png", new byte[properties]);
        _database.Write(write);

        var message = Message.Of(_database.Log()[^1].Changes[0].Change.Value);
        Assert.True(Message.TryReadBytes(message.Payload, out var type, out var read));
        Assert.Equal(("image/png", properties, 2), (type, message.Properties.Length, message.Payload.Shape.Count));
        Assert.Equal(bytes, read.ToArray());
    }

    [Theory]
    [InlineData("""{"age":"old"}""", "age")]
    [InlineData("""{"age":1,"more":2}""", "more is not allowed")]
    [InlineData("{}", "age is required")]
    [InlineData("3", "sealed")]
    [InlineData("{", "no JSON")]
    [InlineData("", "no JSON")]
    public void A_message_should_be_checked_by_the_schema(string json, string refusal)
    {
        var age = new AttributeDefinition(2, "age", "Int", Nullable: false);
        var table = _database.Table with { Sealed = true, Attributes = _database.Table.Attributes.Add(age) };
        var error = Assert.Throws<OperationError>(() => MessageEncoder.Of(table).Encode(Rex, Encoding.UTF8.GetBytes(json), default));
        Assert.Equal(400, error.Status);
        Assert.Contains(refusal, error.Message, StringComparison.Ordinal);
        Assert.Throws<OperationError>(() => MessageEncoder.Of(table).Encode(Rex, "text"u8, Message.OctetStream, default));
    }

    [Fact]
    public void The_properties_of_a_put_should_stay_beside_its_row_until_the_row_changes()
    {
        _database.Write(Insert("rex", ("age", 4)), Message.NoteOn(TestDatabase.Dogs, Rex, "qos 2"u8));
        _database.Reopen();
        Assert.Equal(("qos 2", "age=4 id=rex"), (Properties(_database), _database.Read("rex")));
        Assert.Empty(_database.Heard());

        _database.Write(Insert("rex", ("age", 5)) with { Mode = WriteMode.Put });
        Assert.Equal("", Properties(_database));
        using var cursor = _database.Store.Cursor(Family.Index);
        cursor.Seek(KeptProperties.PrefixOf(_database.Table.Id));
        Assert.False(cursor.Valid);
    }

    [Fact]
    public void A_replay_should_bring_messages_and_properties_and_a_copy_only_properties()
    {
        _database.Write(Insert("rex", ("age", 4)), Message.NoteOn(TestDatabase.Dogs, Rex, "qos 2"u8), _database.Publish("rex", "1"));
        using var replayed = new TestDatabase(withTable: false);
        Assert.Equal(new Replayed(1, 0), LogReplay.Run(replayed.Engine, _database.Engine, double.MaxValue, CancellationToken.None));
        Assert.Equal(("1", "qos 2"), (replayed.Heard().Single(), Properties(replayed)));

        using var copied = new TestDatabase(self: new("other"));
        using var view = _database.Engine.OpenView(_database.Now);
        var chunk = CopyWalk.Next(view, CopyPlace.Beginning, TableFilter.All, toOurs: true, 10, 1000, since: 0);
        var cursor = new CopyCursor(_database.Name, _database.Engine.Positions.Incarnation, _database.Engine.Positions.Through, 0, null, default, 0, 0, false);
        copied.Commit<CommitResult.Applied>(new CommitRequest.CopyChunk(chunk.Changes, cursor));
        Assert.Equal(("age=4 id=rex", "qos 2"), (copied.Read("rex"), Properties(copied)));
        Assert.Empty(copied.Heard());
    }

    [Fact]
    public void A_copy_may_have_passed_over_messages_of_a_table_that_this_node_has_made_later()
    {
        _database.Write(_database.Publish("rex", "1"));
        var source = _database.Engine.Positions;
        Assert.Equal(0, LogReach.LostTo(source, _database.Table));

        using var copied = new TestDatabase(self: new("other"));
        var cursor = new CopyCursor(_database.Name, source.Incarnation, source.Through, 0, null, default, 0, 0, false);
        copied.Commit<CommitResult.Applied>(new CommitRequest.CopyComplete(cursor, 0));
        Assert.Equal(source.Head, LogReach.LostTo(copied.Engine.Positions, copied.Table with { Born = source.Head + 1 }));
        Assert.Equal(0, LogReach.LostTo(copied.Engine.Positions, copied.Table with { Began = source.Head + 1 }));
    }

    private static string Properties(TestDatabase database)
    {
        using var view = database.Engine.OpenView(database.Now);
        Assert.True(view.TryRead(database.Table, Rex, out var record));
        return Encoding.UTF8.GetString(view.ReadProperties(database.Table, record).Span);
    }

    private byte Format()
    {
        var value = new ByteBuilder(16);
        Assert.True(_database.Store.TryGet(Family.Meta, [(byte)MetaKind.Format], value));
        return value.Written[0];
    }
}
