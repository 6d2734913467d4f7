using Harper.Bench.Load;

namespace Harper.Bench.Rows;

/// <summary>Requests to the same <c>resources.js</c> on both systems. They have nodes of their own, so that V8 is not in the figures of plain REST.</summary>
internal static class ScriptRows
{
    public static readonly (string, string)[] Application =
    [
        RestRow.Application[0],
        ("config.yaml", "rest: true\ngraphqlSchema:\n  files: '*.graphql'\njsResource:\n  files: resources.js\n"),
        ("resources.js", """
            const { Bench } = databases.bench;

            export class Trivial extends Resource {
              get() { return { greeting: 'Hello' }; }
            }

            export class Typical extends Resource {
              async get() {
                const record = await Bench.get(this.getId());
                const neighbours = [];
                for await (const { name, score } of Bench.search({ conditions: [{ attribute: 'city', value: record.city }], limit: 10 })) neighbours.push({ name, score });
                return { name: record.name, neighbours };
              }

              async post({ points }) {
                const record = await Bench.get(this.getId());
                await Bench.patch(record.id, { score: record.score + points });
                return { name: record.name };
              }
            }
            """),
    ];

    public static readonly RestRow[] All =
    [
        .. new[] { 4, 64 }.SelectMany(connections => new RestRow[]
        {
            new($"js-trivial-{connections}", $"a constant response, {connections} connections", "GET", connections, 120_000, _ => ("/Trivial/", null)),
            new($"js-typical-{connections}", $"a read by key and a search for 10 rows, {connections} connections", "GET", connections, 40_000, n => (Typical(n), null)),
            new($"js-write-{connections}", $"a read by key and a patch, {connections} connections", "POST", connections, 20_000, n => (Typical(n), """{"points":1}""")),
        }),
    ];

    private static string Typical(int n) => $"/Typical/{BenchRecords.SequentialKey(n * 7919L % RestRow.Rows)}";
}
