using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Names of types, functions and statistics that PostgreSQL has.</summary>
public sealed class StandardNameSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [Fact]
    public async Task National_character_types_should_be_the_ordinary_ones()
    {
        using var probe = await PrivilegeSteps.AdminAsync(
            kennel.Node, "CREATE TABLE n (a nchar(5), b national character varying(5), c national char, d nchar varying)");
        Assert.Equal("character(5); character varying(5); character(1); character varying", await probe.RowsAsync("""
            SELECT format_type(atttypid, atttypmod) FROM pg_attribute
            WHERE attrelid = 'n'::regclass AND attnum > 0 ORDER BY attnum
            """));
    }

    [Theory]
    [InlineData("SELECT pg_catalog.pg_export_snapshot()")]
    [InlineData("SET TRANSACTION SNAPSHOT '00000003-0000001B-1'")]
    public async Task An_exported_snapshot_should_be_refused_with_advice_for_pg_dump(string sql)
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        await PrivilegeSteps.FailsAsync(probe, sql, "0A000");
        Assert.Contains("--jobs", probe.Complaint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_counter_that_is_not_kept_should_be_null()
    {
        using var probe = await PgProbe.LogInAsync(kennel.Node.Address);
        Assert.Equal("t|t|dog", await probe.RowsAsync("""
            SELECT coalesce(seq_scan, n_dead_tup, autoanalyze_count) IS NULL, last_vacuum IS NULL, relname
            FROM pg_stat_user_tables WHERE relname = 'dog' AND n_live_tup >= 0
            """));
    }
}
