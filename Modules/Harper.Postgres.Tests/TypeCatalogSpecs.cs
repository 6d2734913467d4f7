using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Sharing;
using Harper.Core.Sql.Syntax;
using Xunit;
using StatementPart = Harper.Core.Sql.Sharing.StatementPart;

namespace Harper.Tests.Postgres;

/// <summary>The registries of types and functions, and how a replica uses them (ADR 49).</summary>
public sealed class TypeCatalogSpecs
{
    private static readonly FunctionSignature TimeToText = new(PgFunctionCatalog.Cast, [PgType.Timestamptz], PgType.Text);

    [Fact]
    public void Each_type_should_have_one_descriptor_for_columns_and_for_SQL()
    {
        Assert.Equal(Enum.GetValues<TypeFamily>(), TypeDescriptors.All.Select(descriptor => descriptor.Family).Order());
        Assert.All(TypeDescriptors.All.Where(descriptor => descriptor.Entry.Oid != 0), descriptor =>
        {
            var type = PgType.Find(descriptor.Entry.Name)!;
            Assert.Same(descriptor, type.Column!.Descriptor);
            Assert.Same(type.Array, PgColumnTypes.TypeOf(ColumnType.Parse(type.Column.Spelling + "[]")!, "data"));
        });
    }

    [Fact]
    public void A_multidimensional_array_should_not_be_stored_before_all_members_are_upgraded()
    {
        var settings = new PgSettings("admin", "data") { MayStoreExtendedValues = () => false };
        var context = new PgContext(host: null, settings, DateTimeOffset.UnixEpoch);
        var column = new PgStoredValues(PgType.Int4.Column!.Array, PgType.Int4.Array);
        Assert.NotNull(column.Write(PgMatrix.Of([1], [7d]), context));
        Assert.Contains("upgrade", Assert.ThrowsAny<Exception>(() => column.Write(PgMatrix.Of([1, 1], [7d]), context)).Message);
    }

    [Theory]
    [InlineData("-0")]
    [InlineData(-1e-60)]
    public void A_value_from_another_API_should_not_become_a_negative_zero(object value)
    {
        var stored = StoredValues.Fitted(PgType.Float4.Column!, SqlCodec.Encode(value).ToArray());
        Assert.Equal(SqlCodec.Encode(0d).ToArray(), stored);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_real_should_keep_a_negative_zero_once_all_members_are_upgraded(bool areUpgraded)
    {
        var settings = new PgSettings("admin", "data") { MayStoreExtendedValues = () => areUpgraded };
        var context = new PgContext(host: null, settings, DateTimeOffset.UnixEpoch);
        var column = new PgStoredValues(PgType.Float4.Column!, PgType.Float4);
        Assert.Equal(areUpgraded, double.IsNegative((double)column.Write(double.NegativeZero, context)!));
    }

    [Theory]
    [InlineData("+ int4 int4 int4", "Immutable")]
    [InlineData("->> jsonb text text", "Immutable")]
    [InlineData("cast text int4", "Immutable")]
    [InlineData("date_trunc text timestamp timestamp", "Immutable")]
    [InlineData("timezone text timestamptz timestamp", "Immutable")]
    [InlineData("date_trunc text timestamptz timestamptz", "Stable")]
    [InlineData("cast text date", "Stable")]
    [InlineData("concat interval text", "Stable")]
    [InlineData("current_date date", "Stable")]
    [InlineData("current_user name", "Stable")]
    [InlineData("random float8", "Volatile")]
    public void A_signature_should_give_the_function_with_its_volatility(string signature, string volatility)
    {
        var words = signature.Split(' ');
        var types = Array.ConvertAll(words[1..], name => PgType.Find(name)!);
        Assert.Equal(volatility, PgFunctionCatalog.Find(new(words[0], types[..^1], types[^1]))!.Volatility.ToString());
    }

    [Fact]
    public void A_replica_should_evaluate_in_the_time_zone_of_the_session() =>
        Assert.Equal("1970-01-01 09:00:00+09", OnReplica(TimeToText, new Replica())([0d]));

    [Theory]
    [InlineData("of_a_later_release")]
    [InlineData("pg_get_functiondef")]
    public void A_replica_should_leave_a_function_that_it_cannot_run_to_the_coordinator(string name) =>
        AssertDeclines(OnReplica(TimeToText with { Name = name }, new Replica()));

    [Theory]
    [InlineData("tzdb")]
    [InlineData("of_a_later_release")]
    public void A_replica_should_not_evaluate_with_a_setting_that_it_cannot_obey(string name) =>
        AssertDeclines(OnReplica(TimeToText, new Replica(changedSetting: name)));

    private static void AssertDeclines(Formula formula) =>
        Assert.Equal(HolderHost.Refusal().Message, Assert.Throws<OperationError>(() => formula([0d])).Message);

    private static Formula OnReplica(FunctionSignature signature, Replica replica)
    {
        var settings = new PgSettings("admin", "data") { FindZone = Harper.Actors.Postgres.NamedZones.Find }.With("TimeZone", "Asia/Tokyo");
        var call = new Call(0, signature.ToString(), [new Field(0, 0, 0, "at", null)]) { Function = SqlFunction.Of(signature, (_, _) => null) };
        var sent = new StatementPart([("at", 0)], call, 0) { Session = new PgContext(HolderHost.At(0), settings, DateTimeOffset.UnixEpoch) };
        var received = StatementPart.Read(sent.Written()!.Bytes, replica);
        return new Formulas(HolderHost.RunOf(received)).Of(received.Filter!);
    }

    private sealed class Replica(string? changedSetting = null) : ITypedDialect
    {
        public IExpressions Open(DatabaseName database, DatabaseSchema schema, double now) => NoExpressions.Instance;

        public IIndexKeyWriter? OpenIndex(DatabaseName database, TypedIndex index) => null;

        public ISqlSession? ImportSession(Dictionary<string, string> settings, ISqlHost host)
        {
            if (changedSetting is not null) settings[changedSetting] = "other";
            return Harper.Actors.Postgres.PgExpressionDialect.Instance.ImportSession(settings, host);
        }
    }
}
