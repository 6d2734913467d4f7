using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>
/// Common tools take their first and later steps in an empty database, and print what they print with a real PostgreSQL. <see cref="CatalogSpecs"/> has psql,
/// pg_dump and postgres_fdw.
/// </summary>
[StartsProcesses]
public sealed class ToolSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    [LongRunFact]
    public Task Node_postgres_should_take_its_first_steps() => CompareAsync("pg");

    [LongRunFact]
    public Task Psycopg_should_take_its_first_steps() => CompareAsync("psycopg");

    [LongRunFact]
    public Task Asyncpg_should_take_its_first_steps() => CompareAsync("asyncpg");

    [LongRunFact]
    public Task Pandas_should_take_its_first_steps() => CompareAsync("pandas");

    [LongRunFact]
    public Task SQLAlchemy_should_take_its_first_steps() => CompareAsync("sqlalchemy");

    [LongRunFact]
    public Task Alembic_should_take_its_first_steps() => CompareAsync("alembic");

    [LongRunFact]
    public Task Django_should_take_its_first_steps() => CompareAsync("django");

    [LongRunFact]
    public Task Entity_Framework_should_take_its_first_steps() => CompareAsync("ef");

    [LongRunFact]
    public Task Entity_Framework_should_migrate_a_model_with_several_schemas() => CompareAsync("later_ef");

    [LongRunFact]
    public Task Knex_should_take_its_first_steps() => CompareAsync("knex");

    [LongRunFact]
    public Task DBI_should_take_its_first_steps() => CompareAsync("dbi");

    [LongRunFact]
    public Task Pgbench_should_take_its_first_steps() => CompareAsync("pgbench");

    [LongRunFact]
    public Task Drizzle_should_take_its_first_steps() => CompareAsync("drizzle");

    [LongRunFact]
    public Task Drizzle_should_commit_or_roll_back_a_migration_with_its_history() => CompareAsync("later_drizzle");

    [LongRunFact]
    public Task Sequelize_should_take_its_first_steps() => CompareAsync("sequelize");

    [LongRunFact]
    public Task TypeORM_should_take_its_first_steps() => CompareAsync("typeorm");

    [LongRunFact]
    public Task Active_Record_should_take_its_first_steps() => CompareAsync("activerecord");

    [LongRunFact]
    public Task Alembic_should_go_through_its_later_pages() => CompareAsync("later_alembic");

    [LongRunFact]
    public Task Django_should_go_through_its_later_pages() => CompareAsync("later_django");

    [LongRunFact]
    public Task Knex_should_go_through_its_later_pages() => CompareAsync("later_knex");

    [LongRunFact]
    public Task Sequelize_should_go_through_its_later_pages() => CompareAsync("later_sequelize");

    [LongRunFact]
    public Task TypeORM_should_go_through_its_later_pages() => CompareAsync("later_typeorm");

    [LongRunFact]
    public Task Active_Record_should_go_through_its_later_pages() => CompareAsync("later_activerecord");

    [LongRunFact]
    public Task The_schema_engine_of_Prisma_should_go_through_its_later_pages() => CompareAsync("later_prisma");

    private async Task CompareAsync(string tool)
    {
        var pair = await DatabasePair.CreateAsync(kennel, "with_" + tool);
        string[] command = [$"TOOLS={Processes.InstallationOf(DatabasePair.Tools)}", Path.Combine(DatabasePair.Tools, "run.sh"), tool];
        var expected = await pair.RunAsync(pair.Real, command);
        Assert.True(expected.EndsWith("done\n", StringComparison.Ordinal) && !expected.Contains(" failed: ", StringComparison.Ordinal), expected);
        DatabasePair.AssertSame(expected, await pair.RunAsync(pair.Ours, command));
    }
}
