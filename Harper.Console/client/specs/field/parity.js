// Generated writes and queries run on a device that is offline, and then on the node. SEED and ROUNDS choose others.
import assert from 'node:assert/strict';
import { inspect, isDeepStrictEqual } from 'node:util';
import { goOffline, goOnline, inPage, isStored, openApp, step, until } from './site.js';

let seed = Number(process.env.SEED ?? 1);
const rounds = Number(process.env.ROUNDS ?? 3);
const below = count => (seed = seed * 48_271 % 2_147_483_647) % count;
const pick = list => list[below(list.length)];
const some = (most, make) => Array.from({ length: below(most + 1) }, make);

const words = [
  '买牛奶', '奶', '消火器を点検', '点検', 'ซื้อนมสด', 'นม', 'Łódź', 'lodz', 'Tromsø', 'tromso', 'cœur', 'coeur', 'Đà', 'da', 'ışık', 'IŞIK', 'κόσμος', 'ΚΟΣ',
  'Stra\u00ADße', 'strasse', 'می\u200Cروم', 'ميروم', 'كـتاب', 'کتاب', 'काम', 'कम', 'パン', 'バン', 'ข้าว', 'ขาว', '۱۲', '12', 'Hawaiʻi', 'hawaii',
  'Oʻzbekiston', "o'zbekiston", "l'été", 'ete', '한국어', '하', 'ＡＢＣ', 'abc漢字', '½', '7', '007', 'true', '😀', 'a-b',
];
const text = () => [pick(words), ...some(2, () => pick(words))].join(pick([' ', ', ', '']));
const whole = () => pick([0, 1, -1, 7, 12, 2 ** 31 - 1]);
const date = () => pick([
  '2030-05-01', '2030-05-02', '2030-05-02T01:00:00+02:00', '2030-05-01T23:00', '2030-05-01 23:00:00.5', '2030', 1_903_906_800_000, new Date(1_903_906_800_000),
]);
const boxId = () => `b${below(5)}`;
const scalar = () => pick([text, whole, date, () => pick([true, false, null, 4.5, 2 ** 31, '7', '4.5', 'TRUE', '', '2030-02-30', 2n ** 60n + 1n])])();
const anything = () => pick([scalar, scalar, scalar, () => some(2, scalar), () => ({ [pick(['city', 'other'])]: scalar() })])();

const values = {
  text, code: () => pick(['7', 7, 'x', 12]), count: whole, long: () => pick([7, 2 ** 40]), weight: () => pick([4.5, 7, -0.25]),
  big: () => pick([7, '12', 2n ** 60n + 1n]), done: () => pick([true, false]), due: date, state: () => pick(['DRAFT', 'DONE']),
  tags: () => some(2, text), sizes: () => some(3, () => pick([null, 1, 7])), any: anything,
  place: () => ({ city: pick(words), ...pick([{}, { floor: whole() }, { since: date() }]) }),
};
const constants = { ...values, tags: text, sizes: whole, any: scalar, boxId, 'place.city': text, 'place.floor': whole, 'place.since': date, place: () => null };

function recordOf(table, isPatch) {
  if (table === 'Box') return pick([{ name: text() }, { name: text(), free: anything() }, { name: scalar() }, {}]);
  const record = Object.fromEntries(some(isPatch ? 3 : 16, () => pick(Object.entries(values))).map(([name, make]) => [name, make()]));
  if (below(2)) record.boxId = pick([boxId(), boxId(), null]);
  if (below(3) === 0) record.spareIds = some(3, boxId);
  if (isPatch && below(3) === 0) record[pick(['long', 'weight'])] = { __op__: 'add', value: pick([1, -3, 0.5]) };
  if (below(3) === 0) {
    const name = pick([...Object.keys(values), 'unknown']);
    // A node reads dates in more forms than ISO's, so the device leaves other texts with digits to it.
    record[name] = name === 'due' ? pick(['soon', '2030-02-30', '2030-13-01', '12', true, null, [1], 1e17]) : anything();
  }
  return record;
}

function writeOf() {
  const table = pick(['Item', 'Item', 'Item', 'Box']), kind = pick(['put', 'put', 'put', 'patch', 'patch', 'patch', 'delete']);
  return { table, kind, key: table === 'Box' ? boxId() : `i${below(25)}`, value: kind === 'delete' ? undefined : recordOf(table, kind === 'patch') };
}

function conditionOf() {
  if (below(8) === 0) return { [pick(['$or', '$and'])]: [conditionOf(), conditionOf()] };
  if (below(5) === 0) return { [pick(['search', 'text', 'tags'])]: { [pick(['matches', 'matchesAll', 'matchesPrefix'])]: text() } };
  const [path, make] = pick(Object.entries(constants));
  if (below(6) === 0) return { [path]: { [pick(['contains', 'containsAnyCase', 'startsWith', 'endsWith'])]: pick([pick(words), '7', '2', 'e', 'D']) } };
  const spelled = () => [make()].map(one => (one instanceof Date ? one : String(one)))[0];
  const constant = pick([make, make, spelled, make === date ? () => null : scalar])();
  return { [path]: below(8) === 0 ? { in: [constant, make()] } : { [pick(['eq', 'ne', 'lt', 'le', 'gt', 'ge'])]: constant } };
}

const queryOf = () => ({
  where: conditionOf(),
  sort: [...some(1, () => pick(['', '-']) + pick(['text', 'count', 'weight', 'big', 'due', 'done'])), 'id'],
  ...pick([{}, {}, { limit: 3 }, { offset: 1, limit: 4 }]),
  ...pick([{}, { select: ['id'] }, { select: ['id', 'due', 'box'] }, { select: ['*', 'spares'] }]),
});

const live = {
  items: ['Item', { select: ['*', 'box', 'spares'], sort: 'id' }],
  boxes: ['Box', { select: ['*', 'items'], sort: 'id' }],
  cast: ['Item', { where: { $or: [{ count: '7' }, { due: { ge: '2030-05-01', lt: '2030-05-02' } }] }, select: ['id', 'box'], sort: 'id' }],
};

/** Each answer, or the status of its failure. */
const answersTo = (queries, isOnNode) => inPage(async ({ harper, connect, login }, [all, isDirect]) => {
  const client = isDirect ? connect({ auth: login }) : harper, answers = [];
  for (const [table, query] of all) answers.push(await client.table(table).find(query).catch(({ status }) => status));
  return answers;
}, [queries, isOnNode]);

/** Returns how many queries have found rows. The device need not refuse a query that the node refuses. */
function compare(queries, ofDevice, ofNode) {
  const without = (rows, others) => (rows.filter ? rows.filter(row => !others.some?.(other => isDeepStrictEqual(row, other))).slice(0, 1) : rows);
  const differences = queries.flatMap((query, at) => (ofNode[at] === 400 || isDeepStrictEqual(ofDevice[at], ofNode[at]) ? []
    : { query, device: without(ofDevice[at], ofNode[at]), node: without(ofNode[at], ofDevice[at]) }));
  assert.equal(differences.length, 0, inspect(differences.slice(0, 5), { depth: 9, breakLength: Infinity, compact: 9 }));
  return ofNode.filter(rows => rows.length > 0).length;
}

/** Returns the writes that the device has failed, each with its message. */
const writeAll = writes => inPage(async ({ table }, all) => {
  const failed = [];
  for (const write of all) {
    const target = table(write.table);
    if (write.kind === 'patch' && !await target.get(write.key)) continue;
    await target[write.kind](write.key, write.value).catch(({ message }) => failed.push({ ...write, message }));
  }
  return failed;
}, writes);

async function runRound(writes, queries) {
  await goOffline();
  const failed = await writeAll(writes), all = [...queries, ...Object.values(live)];
  const ofDevice = [...await answersTo(all), ...await inPage(({ shown }, names) => names.map(name => shown[name]), Object.keys(live))];
  await goOnline();
  assert.deepEqual(await inPage(async ({ device }) => (await device.refused()).map(({ error }) => error.message)), []);
  all.push(...Object.values(live));
  const ofNode = await answersTo(all, true), found = compare(all, ofDevice, ofNode);

  const messages = await inPage(async ({ connect, login }, refused) => {
    const direct = connect({ auth: login }), said = [];
    for (const { table, kind, key, value } of refused) said.push(await direct.table(table)[kind](key, value).catch(({ message }) => message));
    return said;
  }, failed);
  assert.deepEqual(failed.map(({ message }) => message), messages);
  await until(({ shown }) => [shown.items, shown.boxes, shown.cast], ofNode.slice(-3));
  return { found, failed: failed.length };
}

export function specifyParity() {
  step('the device should validate, cast, compare, sort and join as the node does', async () => {
    await openApp(live);
    await isStored(3, ['Item', 'Box']);
    for (let round = 0; round < rounds; round++) {
      const { found, failed } = await runRound(Array.from({ length: 60 }, writeOf), Array.from({ length: 100 }, () => ['Item', queryOf()]));
      assert.ok(found > 15 && failed > 2, `${found} queries found rows, and ${failed} writes failed`);
    }
  });

  step('the device should find the same words as the node, in any script', async () => {
    const writes = words.map((word, at) => ({ table: 'Item', kind: 'put', key: `w${at}`, value: { text: word } }));
    const { found } = await runRound(writes, words.map(word => ['Item', { where: { search: { matchesPrefix: word } }, select: ['id', 'text'], sort: 'id' }]));
    assert.ok(found >= words.length);
    await inPage(({ device }) => device.clear());
  });
}
