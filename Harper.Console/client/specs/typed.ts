// Compiled in the fresh project and never run: what the generated types allow, and what they refuse.
import { add, connect } from '@harper-for-dotnet/client';
import { ProviderLogin } from '@harper-for-dotnet/client/provider';
import type { Tables } from './tables.js';

const harper = connect<Tables>({ auth: await ProviderLogin.of() });
const [orders, things] = [harper.table('Order'), harper.table('all/things')];

export const key: number = await harper.table('tables').insert({});
export const placed: string = (await orders.get('a'))!.placed;
export const city: string | undefined = (await things.get('a', { select: ['*', 'twice'] }))?.home?.next?.city;
await things.find({ where: { tags: 'a', 'home.city': { startsWith: 'O' }, 'home.next.city': 'x', any: 3, big: { gt: 1n }, text: null }, sort: '-twice' });
await things.find({ where: { search: { matchesPrefix: 'buy mil' }, tags: { matches: 'a b' }, text: { containsAnyCase: 'A' } } });
// @ts-expect-error A FullText field is not compared.
await things.find({ where: { search: 'milk' } });
await things.put('a', (await things.get('b'))!);
await connect().table('Any').patch(1, { a: add(1), b: 'text' });
export const loose: number = (await connect().table('Any').find({ where: { a: { gt: 1 } }, sort: '-a', select: ['a'] }))[0]!.a;
await harper.table('Picture').patch(await harper.table('Picture').insert({ file: new File([], 'a') }), { file: new Blob() });
export const link: string | undefined = await harper.table('Picture').link('a', 'file');
const stored = (await harper.table('Picture').get('a'))?.file;
export const fileName: string | undefined = stored?.name;
export const chosenAt: number = stored instanceof File ? stored.lastModified : 0;
for (const file of [stored, 'text', { contentType: 'image/png', base64: '' }]) await harper.table('Picture').patch('a', { file });
// The album is required, and has a default.
export const album: string = (await harper.table('Picture').get(await harper.table('Picture').insert({})))!.album;

// @ts-expect-error Only a Blob attribute has a file.
await harper.table('Picture').file('a', 'title');
// @ts-expect-error Nor does a text take one.
await harper.table('Picture').patch('a', { title: new Blob() });
// @ts-expect-error The table is not exported.
harper.table('Kept');
// @ts-expect-error The item is required.
await orders.insert({ count: 1 });
// @ts-expect-error It cannot be taken away either.
await orders.patch('a', { item: null });
// @ts-expect-error There is no such state.
await orders.patch('a', { state: 'LOST' });
// @ts-expect-error Only numbers take additions.
await orders.patch('a', { item: add(1) });
// @ts-expect-error A computed attribute is not written.
await things.patch('a', { twice: 2 });
// @ts-expect-error The key is a text.
await orders.get(1);
// @ts-expect-error The attribute is misspelt.
await orders.find({ where: { cuont: 1 } });
// @ts-expect-error So is this one.
await orders.find({ where: { 'shop.ctiy': 'Oslo' } });
// @ts-expect-error A number has no parts.
await orders.find({ where: { count: { contains: '1' } } });
// @ts-expect-error A list has no order.
await things.find({ sort: 'tags' });
// @ts-expect-error The item was not selected.
orders.live({ select: ['count'] }, found => found[0]!.item);
// @ts-expect-error Nor was the shop.
orders.live({}, found => found[0]!.shop);
