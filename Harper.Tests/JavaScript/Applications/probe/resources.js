// The application with which the answers in Transcripts/javascript.json were recorded.
const { Item } = tables;
export class Version extends Resource { static loadAsInstance = false; get() { return { v: 'r2' }; } }
// table extensions, both calling forms
export class ItemOld extends tables.Item {
	get(query) { this.extra = 'x'; return super.get(query); }
	post(content) { return { gotPost: content, id: this.getId() }; }
	put(content) { content.stamp = 'put'; return super.put(content); }
	delete(q) { return { refused: true }; }
	static hello() { return 1; }
}
export class ItemNew extends tables.Item {
	static loadAsInstance = false;
	async get(target) { const rec = await super.get(target); return rec && rec.id ? { ...rec, extra: 'y', tid: target?.id, q: target?.get?.('q') ?? null } : rec; }
	async post(target, data) { return { posted: data, tid: target?.id ?? null }; }
	async put(target, data) { return super.put(target, { ...data, stamp: 'putnew' }); }
}
export class Item2 extends tables.Item { static loadAsInstance = false; }
// request and answer forms
export class Args extends Resource { static loadAsInstance = false;
	get(target) { const c = this.getContext(); return { id: target.id ?? null, isCollection: target.isCollection, search: target.search, a: target.get('a'), pathname: target.pathname, str: String(target), user: c.user?.username, method: c.method, hdr: c.headers?.get?.('x-test'), url: c.url }; }
	post(target, data) { return { id: target.id ?? null, data, type: typeof data }; } }
export class ArgsOld extends Resource {
	get(query) { const c = this.getContext(); return { id: this.getId() ?? null, q: query?.get?.('a'), type: typeof query, user: this.getCurrentUser()?.username, hdr: c.headers?.get?.('x-test') }; }
	post(data, query) { return { id: this.getId() ?? null, data, q: query?.get?.('a') }; } }
export class Answers extends Resource { static loadAsInstance = false;
	async get(target) { switch (target.id) {
		case 'string': return 'text'; case 'number': return 5; case 'null': return null; case 'undefined': return undefined; case 'true': return true; case 'array': return [1, { a: 2 }]; case 'date': return { d: new Date(0) }; case 'bigint': return { n: 12345678901234567890n }; case 'map': return new Map([['a', 1]]); case 'set': return new Set([1, 2]);
		case 'status': return { status: 418, headers: { 'x-a': 'b' }, body: 'tea' }; case 'statusdata': return { status: 202, headers: { 'x-a': 'b' }, data: { a: 1 } }; case 'statusonly': return { status: 'ok', n: 1 }; case 'redirect': return { status: 302, headers: { location: '/Version' } };
		case 'response': return new Response('<b>hi</b>', { status: 203, headers: { 'content-type': 'text/html', 'x-r': '1' } });
		case 'buffer': return Buffer.from('abc'); case 'html': return { status: 200, headers: { 'content-type': 'text/html' }, body: '<p>x</p>' };
		case 'throw': throw new Error('plain error'); case 'throw404': { const e = new Error('my 404'); e.statusCode = 404; throw e; } case 'throw409': { const e = new Error('my 409'); e.status = 409; throw e; } case 'throwstring': throw 'just text';
		case 'gen': return (async function* () { yield { a: 1 }; yield { a: 2 }; })(); case 'headers': { const c = this.getContext(); c.responseHeaders?.set?.('x-set', '1'); return { has: !!c.responseHeaders }; } } } }
export class NoGet extends Resource { static loadAsInstance = false; post() { return 1; } }
export class Open extends Resource { static loadAsInstance = false; allowRead() { return true; } allowCreate(user) { return user?.username === 'admin'; } get() { return { open: true, user: this.getContext().user?.username ?? null }; } post(t, d) { return d; } }
export class OpenOld extends Resource { allowRead() { return true; } get() { return { open: true }; } }
export default class Def extends Resource { static loadAsInstance = false; get() { return 'default export'; } }
export function fnExport() { return 'fn'; }
export const objExport = { get() { return { obj: true }; } };
export const nested = { inner: class extends Resource { static loadAsInstance = false; get() { return 'inner'; } } };
export const notResource = 5;
export class Tx extends Resource { static loadAsInstance = false;
	async post(target, d) { await Item.put('t1', { name: 'one' }); const mid = (await Item.get('t1'))?.name; await tables.Kind.put('t1', { name: 'one' }); if (d.fail) throw new Error('rolled back?'); return { mid }; } }
export class TxFn extends Resource { static loadAsInstance = false;
	async get() { const out = {}; try { await transaction({}, async (c) => { await Item.put('t2', { name: 'two' }, c); throw new Error('stop'); }); } catch (e) { out.err = e.message; } out.after = (await Item.get('t2')) ?? null; try { out.ret = await transaction((c) => Item.put('t3', { name: 'three' }, c)) ?? null; } catch (e) { out.err2 = e.message; } out.t3 = (await Item.get('t3')) ?? null; return out; } }
// caching table
class Src extends Resource { async get() { return { name: 'from source ' + this.getId(), at: ++globalThis.srcCalls }; } }
globalThis.srcCalls = 0; tables.Cached.sourcedFrom(Src);
