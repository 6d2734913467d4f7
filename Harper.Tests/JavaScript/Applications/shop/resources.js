import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Resource, tables } from 'harperdb';
import fourfold from 'modern/tools/fourfold';
import { fail } from './lib/failing.js';

const { Product, Maker, Sale, Asset, Quote, Label } = tables;
await Maker.put({ id: 'acme', name: 'Acme' });

const folder = import.meta.dirname;
const platform = () => import('./lib/platform.mjs');
const gates = new Map();
const gate = (name) => gates.get(name) ?? gates.set(name, { ...Promise.withResolvers(), waiting: 0 }).get(name);

/** Lets all go on in the turn of the last one to come. */
function meet(name, count) {
	if (++gate(name).waiting === count) gate(name).resolve();
	return gate(name).promise;
}

/** Runs the body of a request as the body of a method, so that a spec shows its code beside what it expects. */
export class Run extends Resource {
	post(code) {
		return eval(`(async () => { ${code} })()`);
	}
}

export class Old extends Product {
	visits = 0;

	get(query) { return super.get(query); }
	put(data) { super.put({ ...data, owner: this.getCurrentUser().username }); }
	post({ sold }) { this.stock -= sold; }
}

export class New extends Product {
	static loadAsInstance = false;

	get(target) { return super.get(target); }
	post(target, data) { return data; }
}

export class Mine extends Product {
	search(query) {
		query.append('owner', this.getCurrentUser().username);
		return super.search(query);
	}
}

export class Catalogue extends Product {
	allowRead() { return true; }
}

export class Static extends Resource {
	static get() { return 'static'; }
}

export class Guestbook extends Resource {
	static loadAsInstance = false;

	allowRead() { return true; }
	async allowCreate(user, data) { return data.polite; }
	get() { return 'open'; }
	post() { return 'signed'; }
	delete() { return 'deleted'; }
}

export class Echo extends Resource {
	async *connect(incoming) {
		yield 'welcome';
		for await (const message of incoming) yield { echo: message };
	}
}

export class Names extends Maker {
	async *subscribe(target) {
		for await (const { value } of await super.subscribe(target)) yield { name: value.name.toUpperCase() };
	}
}

let asked = 0;
Quote.sourcedFrom({
	async get(id, context) {
		const n = ++asked;
		await sleep(1);
		if (id === 'brief') context.expiresAt = Date.now() - 1;
		if (id === 'unfit') return { n: 'many' };
		if (id === 'broken') throw Object.assign(new Error('no quote'), { statusCode: 502 });
		return id === 'none' ? null : { n };
	},
});

Label.sourcedFrom(class extends Maker {
	get() { return { text: `by ${this.name}` }; }
});

tables.Parcel.setResidency(({ zone }) => zone + 1);

server.http((request, next) => (request.pathname === '/go' ? Response.redirect(new URL(request.url, 'http://node').searchParams.get('to')) : next(request)));
