// Histories of transactions on three caches, while another client reads and invalidates. Whatever a cache shows must be a record of its source.
const { OfMap, OfFeed, OfTable, Origin } = tables;

let state = 0;
const below = (limit) => (state = (Math.imul(state, 1103515245) + 12345) >>> 1, (state >>> 8) % limit);
const oneOf = (list) => list[below(list.length)];
const pause = () => (below(3) > 0 ? undefined : new Promise((resolve) => setTimeout(resolve, below(2))));
const shown = (record) => (record ? `${record.name}/${record.count}` : 'nothing');
const patched = (record, { name = record.name, count }) => ({ name, count: record.count + (count?.value ?? 0) });

/** A source that takes its time before and after it acts. */
function outside(tell = () => undefined) {
	const records = new Map();
	async function slowly(action) {
		await pause();
		const result = action();
		await pause();
		return result;
	}
	const write = (id, change) => slowly(() => tell(id, records.set(id, change(records.get(id))).get(id)));
	return {
		get: (id) => slowly(() => records.get(id)),
		put: (id, record) => write(id, () => ({ ...record })),
		patch: (id, changes) => write(id, (record) => patched(record, changes)),
		delete: (id) => write(id, () => undefined),
	};
}

const events = [];
let [wake, waitingEvents] = [undefined, 0];
async function* subscribe() {
	for (;; waitingEvents--) {
		// oxlint-disable-next-line no-await-in-loop
		if (events.length === 0) await new Promise((resolve) => (wake = resolve));
		yield events.shift();
	}
}
function tell(id, value) {
	events.push({ type: value ? 'put' : 'delete', id, value });
	waitingEvents++;
	wake?.();
}

OfMap.sourcedFrom(outside());
OfFeed.sourcedFrom({ ...outside(tell), subscribe });
OfTable.sourcedFrom(Origin);

/** Does one thing with a record, and returns the record as it is then. */
async function act(Cache, id, record, check) {
	const kind = oneOf(['get', 'select', 'search', 'invalidate', ...(record ? ['patch', 'add', 'add', 'put', 'delete'] : ['put', 'put'])]);
	const name = `${below(100)}`;
	if (kind === 'get' || kind === 'select') check(kind, await Cache.get(kind === 'get' ? id : { id, select: ['name', 'count'] }));
	else if (kind === 'search') (await Cache.search({ conditions: [['id', id]] }).asArray).forEach((found) => check(kind, found));
	else if (kind === 'invalidate') await Cache.invalidate(id);
	else if (kind === 'delete') return void (await Cache.delete(id));
	else if (kind === 'put') return (await Cache.put({ id, name, count: 0 }), { name, count: 0 });
	else {
		const changes = kind === 'add' ? { count: { __op__: 'add', value: 1 } } : { name };
		await Cache.patch(id, changes);
		return patched(record, changes);
	}
	return record;
}

const times = (count, action) => Array.from({ length: count }).reduce((before) => before.then(action), Promise.resolve());
const until = async (holds) => (await holds()) || new Promise((resolve) => setTimeout(resolve, 1)).then(() => until(holds));

export class History extends Resource {
	/** Returns what was wrong. */
	async post(seed) {
		state = seed * 7919;
		const [Cache, id, faults] = [[OfMap, OfFeed, OfTable][seed % 3], `k${seed}`, []];
		let record;
		const check = (kind, seen) => shown(seen) === shown(record) || faults.push(`seed ${seed}: ${kind} shows ${shown(seen)}, not ${shown(record)}`);
		await times(6, async () => {
			const before = record;
			const other = times(below(4), () => transaction(() => Promise.resolve(pause()).then(() => (below(3) ? Cache.get(id) : Cache.invalidate(id)))));
			await transaction(async (own) => {
				await times(1 + below(4), async () => (record = await act(Cache, id, record, check)));
				// Only a table can take a write back.
				if (Cache === OfTable && below(4) === 0) [record] = [before, own.abort()];
			});
			await other;
			// A copy that was fetched just before the commit goes with the source's event.
			const copies = () => transaction(() => Cache.search({ conditions: [['id', id]] }).asArray);
			await until(async () => waitingEvents === 0 && (Cache !== OfTable || (await copies()).every((copy) => shown(copy) === shown(record))));
			if (below(2)) check('a later get', await transaction(() => Cache.get(id)));
		});
		return faults;
	}
}
