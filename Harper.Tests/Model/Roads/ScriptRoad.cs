using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;

namespace Harper.Tests.Model.Roads;

/// <summary>An application in JavaScript that calls <c>tables</c> as it is told. Each request is one transaction.</summary>
internal sealed class ScriptRoad(RealNode node, long start) : Road(node, start)
{
    public const string Source = """
        const shown = (record) => record && { ...record, photo: record.photo && {}, raw: record.raw && Buffer.from(record.raw).toString('base64') };
        const verbs = {
          Put: (table, id, record, options) => table.put(id, record, options),
          Upsert: (table, id, record, options) => table.patch(id, record, options),
          Insert: async (table, id, record) => (await table.create(id == null ? record : { ...record, id })).id,
          Delete: (table, id) => table.delete(id),
          async Update(table, id, record, options) {
            if (!(await table.get(id))) throw Object.assign(new Error('No such record'), { statusCode: 404 });
            await table.patch(id, record, options);
          },
        };
        const calls = {
          async write({ writes }) {
            const keys = [];
            for (const { verb, table, id, record, expiresAt } of writes) {
              if (record.photo) record.photo = createBlob(Buffer.from(record.photo.base64, 'base64'), { type: record.photo.contentType });
              const made = await verbs[verb](tables[table], id, record, expiresAt ? { expiresAt } : undefined);
              keys.push(id ?? made);
            }
            return keys[0];
          },
          get: async ({ table, id }) => shown(await tables[table].get(id)),
          search: async ({ table, query }) => (await tables[table].search(query).toArray()).map(shown),
          delete: ({ table, query }) => tables[table].delete(query),
          publish: ({ table, id, value }) => tables[table].publish(id, value),
          async blob({ table, id }) {
            const { photo } = await tables[table].get(id);
            return photo instanceof Blob ? photo.text() : JSON.stringify(photo);
          },
          writeBack: async ({ table, id }) => tables[table].put(id, { ...(await tables[table].get(id)) }),
        };
        export class Script extends Resource {
          allowCreate(user) { return Boolean(user); }
            async post(request) { return { result: await calls[request.call](request) }; }
        }
        """;

    public override bool SortsMissingFirst => false;

    public override bool Expresses(Write[] writes) => writes.All(write => write is not { Verb: Verb.Upsert, Key: null }
        && (write.Expires is null || (write.Verb == Verb.Put && writes.Length == 1)));

    public override async Task<string> WriteAsync(Write[] writes) => (await CallAsync(new
    {
        call = "write",
        writes = writes.Select(write => new
        {
            verb = write.Verb.ToString(),
            table = write.Table.Name,
            id = write.Key is null ? Json.Null : write.Table.Key(write.Key),
            record = Sent(write, withKey: false),
            expiresAt = TimeOf(write.Expires),
        }),
    })).ToString();

    public override Task<JsonElement> GetAsync(Table table, string key) => CallAsync(new { call = "get", table = table.Name, id = table.Key(key) });

    public override Task<JsonElement> SearchAsync(Query query) => CallAsync(new { call = "search", table = query.Table.Name, query = JsonQuery(query) });

    public override Task DeleteAsync(Query query) => CallAsync(new { call = "delete", table = query.Table.Name, query = JsonQuery(query) });

    public override async Task<Verb?> WriteBackAsync(Table table, string key)
    {
        await CallAsync(new { call = "writeBack", table = table.Name, id = table.Key(key) });
        return Verb.Put;
    }

    public async Task<string> BlobAsync(Table table, string key) =>
        (await CallAsync(new { call = "blob", table = table.Name, id = table.Key(key) })).ToString();

    private async Task<JsonElement> CallAsync(object call) => JsonElement.Parse(await Node.RestAsync("POST", "/Script/", call)).Member("result");
}
