using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Messages;
using Harper.Core.Sessions;
using Harper.Core.Sql.Postgres;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>Damaged messages and statements get an error of their own. The node logs each failure that it has not foreseen.</summary>
public sealed class PostgresFuzzSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly Random _random = new(1);

    [LongRunFact]
    public async Task Damaged_messages_should_end_no_more_than_their_connection()
    {
        byte[] logIn = [.. Greeting("admin"), .. Message('p', SecuredNode.Password)];
        byte[] talk =
        [
            .. Message('Q', "BEGIN"), .. Message('P', "s", "SELECT name, $2 FROM dog WHERE id > $1", (short)1, 23), .. Message('D', "Ss"),
            .. Message('B', "p", "s", (short)1, (short)1, (short)2, 4, 1, -1, (short)0), .. Message('E', "p", 2), .. Message('C', "Pp"), .. Message('S'),
            .. Message('Q', "COPY breed FROM STDIN CSV"), .. Message('d', "8,\"a\"\"b\"\n9,c\n"u8.ToArray()), .. Message('c'),
        ];
        for (var turn = 0; turn < 2000; turn++)
        {
            byte[] bytes = [.. logIn, .. talk];
            for (var left = _random.Next(1, 4); left > 0; left--) bytes[_random.Next(turn % 10 == 0 ? 0 : logIn.Length, bytes.Length)] = SomeByte();
            using var probe = await ConnectAsync(kennel.Node.Address);
            Assert.IsNotType<TimeoutException>(await Record.ExceptionAsync(() => probe.EndWithAsync(bytes)));
        }

        await AssertUnharmedAsync([]);
    }

    [LongRunFact]
    public async Task Damaged_statements_and_values_should_get_an_error_of_their_own()
    {
        var statements = Kennel.Statements.Select(sql => Regex.Split(sql, @"(?<=[ (,'])|(?=[),'])")).ToArray();
        var (words, types, failed) = (statements.SelectMany(all => all).ToArray(), PgType.All.ToArray(), new List<string>());
        using var probe = await LogInAsync(kennel.Node.Address);
        for (var turn = 0; turn < 10_000; turn++)
        {
            var parts = One(statements).ToArray();
            parts[_random.Next(parts.Length)] = _random.Next(4) == 0 ? "" : One(words);
            await probe.AskAsync("ROLLBACK; BEGIN; SET statement_timeout = 300");
            if ((await probe.AskAsync(string.Concat(parts))).Contains("XX000")) failed.Add(string.Concat(parts));
            await probe.AskAsync("ROLLBACK");
            var (type, isBinary) = (One(types), (short)(turn % 2));
            var value = isBinary == 1 ? [.. Enumerable.Range(0, type.Length > 0 ? type.Length : _random.Next(30)).Select(_ => SomeByte())]
                : Encoding.UTF8.GetBytes(One(words));
            var answer = await probe.SendAsync(
                Message('P', "", "SELECT $1", (short)1, type.Oid), Message('B', "", "", (short)1, isBinary, (short)1, value.Length, value, (short)0),
                Message('E', "", 0), Message('S'));
            if (answer.Contains("XX000") || answer.EndsWith("closed", StringComparison.Ordinal)) failed.Add($"{type} {Convert.ToHexString(value)}");
        }

        await AssertUnharmedAsync(failed);
    }

    private T One<T>(T[] all) => all[_random.Next(all.Length)];

    private byte SomeByte() => (byte)One([0, 0, 1, 255, _random.Next(256), _random.Next(65, 91)]);

    private async Task AssertUnharmedAsync(List<string> failed)
    {
        Assert.True(failed.Count == 0 && !kennel.Node.Output.Contains("Exception"), string.Join('\n', failed.Take(20)) + kennel.Node.Output);
        using var probe = await LogInAsync(kennel.Node.Address);
        Assert.Equal("n:23; 1; SELECT 1; ready I", await probe.AskAsync("SELECT 1 AS n"));
    }
}
