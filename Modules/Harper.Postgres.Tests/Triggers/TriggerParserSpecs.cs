using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;
using Xunit;

namespace Harper.Tests.Postgres;

public sealed class TriggerParserSpecs
{
    [Theory]
    [InlineData("CREATE OR REPLACE TRIGGER a AFTER INSERT OR UPDATE OF x , y ON s . t REFERENCING OLD TABLE AS o FOR EACH ROW EXECUTE FUNCTION f ( 1 , 'b' )")]
    [InlineData("CREATE CONSTRAINT TRIGGER a AFTER DELETE ON t DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ( OLD . n > 1 ) EXECUTE PROCEDURE f ( )")]
    [InlineData("ALTER TRIGGER a ON t RENAME TO b ; COMMENT ON TRIGGER b ON t IS NULL ; ALTER TABLE t ENABLE REPLICA TRIGGER b ; DROP TRIGGER b ON t")]
    [InlineData("WITH a ( x ) AS ( DELETE FROM t RETURNING * ) , b AS ( WITH c AS ( TABLE a ) UPDATE t SET n = 1 ) INSERT INTO t TABLE a")]
    public void A_damaged_statement_should_parse_or_fail_with_an_SQL_error(string sql)
    {
        Assert.NotEmpty(PgParser.Parse(sql));
        var (words, random) = (sql.Split(' '), new Random(55));
        for (var turn = 0; turn < 300; turn++)
        {
            var kept = words.Take(random.Next(1, 2 * words.Length));
            var damaged = string.Join(' ', kept.Select(word => random.Next(30) switch { 0 => "", 1 => words[random.Next(words.Length)], _ => word }));
            var failure = Record.Exception(() => PgParser.Parse(damaged));
            Assert.True(failure is null or OperationError { Sql: not null }, $"{damaged}: {failure}");
        }
    }
}
