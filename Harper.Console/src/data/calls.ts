// Calls for one table, with its own names and values, to be pasted as they are.
import { classOf } from '../applications/template';
import { shellWord } from '../format';
import { asText, own, type Row, stringify, type Value } from '../node/json';
import { curl } from '../parts/Page';
import { written, writtenTable } from '../sql/language';
import { type Attribute, type Description, isAssigned, placeOf } from './schema';

export type Example = [title: string, text: string];
export interface Sample { table: Description; user: string | null; record: Row; key: Value; attribute: string; value: Value }

const ofTypes: Record<string, Value> = { Int: 1, Long: 1, BigInt: 1, Float: 1.5, Boolean: true, Date: '2030-01-01T00:00:00Z', array: [] };
const mostAttributes = 5, mostCharacters = 80;

/** The values of a stored record, or else such as fit the types. */
export function sampleOf(table: Description, user: string | null, stored?: Row): Sample {
  const valueOf = ({ attribute, type = 'Any' }: Attribute) => own(stored, attribute) ?? own(ofTypes, type) ?? 'text';
  const fits = (each: Attribute) => each.attribute === table.primary_key || each.nullable === false
    || (!(stored && own(stored, each.attribute) == null) && !/^(Blob|Bytes)$/.test(each.type ?? '') && stringify(valueOf(each)).length <= mostCharacters);
  const shown = table.attributes.filter(each => !isAssigned(each) && !each.computed && fits(each))
    .filter((each, index) => index < mostAttributes || each.nullable === false || each.attribute === table.primary_key);
  const record = Object.fromEntries(shown.map(each => [each.attribute, valueOf(each)]));
  const attribute = Object.keys(record).find(name => name !== table.primary_key && typeof record[name] !== 'object') ?? table.primary_key;
  return { table, user, record, key: record[table.primary_key] ?? 'key', attribute, value: record[attribute] ?? 'key' };
}

const strictly = (value: Value) => encodeURIComponent(asText(value)).replace(/[.()*!']/g, sign => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);

export function ofRest({ user, record, key, attribute, value }: Sample, url: string): Example[] {
  const call = (options: string, rest: string) => `curl ${user ? `-u ${shellWord(user)} ` : ''}${options}${shellWord(url + rest)}`;
  return [
    ['Read one record', call('', strictly(key))],
    ['Search', call('', `?${strictly(attribute)}=${strictly(value)}&limit(10)`)],
    ['Write', `${call('-X PATCH ', strictly(key))} \\\n  -H 'content-type: application/json' \\\n  -d ${shellWord(stringify(record))}`],
    ['Follow its changes', call("-N -H 'accept: text/event-stream' ", strictly(key))],
  ];
}

export function ofOperations({ table, user, record, key, attribute, value }: Sample): Example[] {
  const call = (operation: string, fields: object) => curl({ operation, ...placeOf(table), ...fields }, user);
  return [
    ['Read one record', call('search_by_id', { ids: [key], get_attributes: ['*'] })],
    ['Search', call('search_by_conditions', { conditions: [{ attribute, comparator: 'equals', value }], limit: 10 })],
    ['Write', call('upsert', { records: [record] })],
    ['Count with SQL', curl({ operation: 'sql', sql: `SELECT COUNT(*) FROM ${writtenTable(table)} WHERE ${written(attribute)} = ?`, parameters: [value] },
      user)],
  ];
}

export function ofJavaScript({ table, record, key, attribute, value }: Sample): Example[] {
  const member = (name: string) => (/^[A-Za-z_]\w*$/.test(name) ? `.${name}` : `[${stringify(name)}]`);
  return [['In resources.js of an application', `const table = databases${member(table.schema)}${member(table.name)};

export class ${classOf(table.name)}Example extends Resource {
  async get() {
    const conditions = [{ attribute: ${stringify(attribute)}, value: ${stringify(value)} }];
    const found = [];
    for await (const record of table.search({ conditions, limit: 10 })) found.push(record);
    return { one: await table.get(${stringify(key)}), found };
  }

  async post() {
    await table.patch(${stringify(key)}, ${stringify(record)});
  }
}`]];
}

export function ofCSharp({ table, user, record, key, attribute, value }: Sample): Example[] {
  const typeOf = (name: string) => {
    const declared = table.attributes.find(each => each.attribute === name)?.type ?? '';
    const isWhole = name === table.primary_key && Number.isInteger(record[name]);
    return own({ Int: 'int', Long: 'long', Float: 'double', Date: 'DateTime' }, declared)
      ?? own({ string: 'string', boolean: 'bool', bigint: 'long', number: isWhole ? 'long' : 'double' }, typeof record[name]) ?? 'JsonNode';
  };
  const [name, names] = [`${classOf(table.name)}Record`, Object.keys(record)];
  const property = (attribute: string) => {
    const twins = names.filter(other => classOf(other) === classOf(attribute));
    return classOf(attribute) + (twins.indexOf(attribute) || '');
  };
  const members = names.map(each => `    [property: ${each === table.primary_key ? 'PrimaryKey, ' : ''}JsonPropertyName(${stringify(each)})] `
    + `${typeOf(each)}${each === table.primary_key ? '' : '?'} ${property(each)}`);
  const constant = typeOf(attribute) === 'DateTime' ? `DateTime.Parse(${stringify(value)})` : stringify(value);
  return [['With the package Harper.Client', `using System.ComponentModel.DataAnnotations.Schema;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Harper.Client;

using var harper = new HarperClient(${stringify(new URL('./', location.href).href)}, ${stringify(user ?? 'admin')}, password: args[0]);
var table = harper.Table<${name}>();
Console.WriteLine(await table.GetAsync(${stringify(key)}));
await foreach (var found in table.Where(each => each.${property(attribute)} == ${constant}).Take(10))
    Console.WriteLine(found);

[Table(${stringify(table.name)}, Schema = ${stringify(table.schema)})]
record ${name}(
${members.join(',\n')});`]];
}
