// V8 cannot stop one of its own functions halfway. Those that make as much as a number asks for are therefore refused before they begin.
const { HarperError } = require('harper/errors');

const ELEMENT_BYTES = 8;
const { maxMemory } = host.facts;

function bound(owner, name, bytesOf) {
	const unbounded = owner[name];
	const { [name]: bounded } = {
		[name](...values) {
			const bytes = bytesOf(this, values[0]);
			if (bytes > maxMemory && bytes !== Infinity) throw new HarperError(503, `${name}() would need more than ${Math.floor(maxMemory / 2 ** 20)} MiB (javascript.maxMemory)`);
			return Reflect.apply(unbounded, this, values);
		},
	};
	owner[name] = Object.defineProperty(bounded, 'length', { value: unbounded.length });
}

for (const name of ['fill', 'keys', 'entries']) bound(Array.prototype, name, (list) => list?.length * ELEMENT_BYTES);
bound(Array, 'from', (_, source) => source?.length * ELEMENT_BYTES);
bound(String.prototype, 'repeat', (text, count) => text?.length * count);
for (const name of ['padStart', 'padEnd']) bound(String.prototype, name, (_, length) => length);
