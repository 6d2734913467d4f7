// What search() returns: read by `for await` or by `for`, and not before.
class Results {
	#batches;

	/** @param batches a generator of lists; of promises for lists too, unless it is told that the code cannot wait */
	static of(batches) {
		const results = new Results();
		results.#batches = batches;
		return results;
	}

	*[Symbol.iterator]() {
		for (const batch of this.#batches(true)) yield* batch;
	}

	async *[Symbol.asyncIterator]() {
		for (const batch of this.#batches(false)) for (const element of batch instanceof Promise ? await batch : batch) yield element;
	}

	get asArray() {
		return Array.fromAsync(this);
	}

	toArray() { return this.asArray; }
	forEach(action) { this[Symbol.iterator]().forEach(action); }
	map(change) { return this.#through(change, (element, changed) => [changed]); }
	flatMap(change) { return this.#through(change, (element, changed) => (typeof changed === 'object' && changed?.[Symbol.iterator] ? [...changed] : [changed])); }
	filter(test) { return this.#through(test, (element, holds) => (holds ? [element] : [])); }
	slice(start = 0, end = Infinity) { return this.#through((element, at) => at >= start && at < end, (element, holds) => (holds ? [element] : []), end); }

	#through(callback, combine, end = Infinity) {
		const batches = this.#batches;
		return Results.of(function* (now) {
			let at = 0;
			const pass = (batch) => {
				const results = batch.map((element) => callback(element, at++));
				const join = (values) => batch.flatMap((element, index) => combine(element, values[index]));
				return now ? join(results) : Promise.all(results).then(join);
			};
			for (const batch of batches(now)) {
				yield batch instanceof Promise ? batch.then(pass) : pass(batch);
				if (at >= end) return;
			}
		});
	}
}

module.exports = { Results };
