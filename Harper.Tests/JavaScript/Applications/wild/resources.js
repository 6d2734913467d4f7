const kept = [];
const { promise: released, resolve: release } = Promise.withResolvers();
let waiting = 0;

const deeds = {
	loop() { for (;;); },
	async lateLoop() {
		await new Promise((resolve) => setTimeout(resolve, 1));
		for (;;) await null;
	},
	pattern: () => /^(a+)+\1$/.test(`${'a'.repeat(60)}b`),
	recursion: () => deeds.recursion() + 1,
	grow(list = []) { for (;;) list.push(new Array(100_000).fill(1.5)); },
	// 64 MiB, taken and given up within moments.
	sprint(list = []) { while (list.push(new Array(2 ** 17).fill(0)) < 64); },
	fill: () => new Array(2e8).fill(0).length,
	from: () => Array.from({ length: 2e8 }).length,
	repeat: () => 'x'.repeat(5e8).length,
	leak: () => deeds.grow(kept),
	bytes: () => new Uint8Array(2 ** 31).length,
	wait: () => (waiting++, released),
	waiting: () => waiting,
	release: () => release('released') ?? true,
	isolate: () => server.workerIndex,
};

export class Wild extends Resource {
	get() {
		tables.Trace.put({ id: this.getId() });
		return deeds[this.getId()]();
	}
}
