// structuredClone.
const ERRORS = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];
const errorLike = ({ name, message, stack }) => Object.assign(new (ERRORS.find((Kind) => Kind.name === name) ?? Error)(message), { stack });

function clone(value, seen) {
	if (typeof value === 'function' || typeof value === 'symbol') throw new DOMException(`A ${typeof value} cannot be cloned`, 'DataCloneError');
	if (typeof value !== 'object' || value === null || value instanceof Blob) return value;
	if (seen.has(value)) return seen.get(value);
	if (value instanceof ArrayBuffer) return value.slice(0);
	if ([Promise, WeakMap, WeakSet, WeakRef].some((Kind) => value instanceof Kind)) throw new DOMException(`A ${value.constructor.name} cannot be cloned`, 'DataCloneError');
	if ([Number, String, Boolean, BigInt].some((Kind) => value instanceof Kind)) return Object(value.valueOf());
	if (value instanceof DataView) return new DataView(value.buffer.slice(0), value.byteOffset, value.byteLength);
	if (ArrayBuffer.isView(value)) return new globalThis[value[Symbol.toStringTag]](value);
	if (value instanceof Date || value instanceof RegExp) return new value.constructor(value);
	const copy = value instanceof Map ? new Map() : value instanceof Set ? new Set() : value instanceof Error ? errorLike(value) : Array.isArray(value) ? new Array(value.length) : {};
	seen.set(value, copy);
	if (value instanceof Error && 'cause' in value) Object.defineProperty(copy, 'cause', { value: clone(value.cause, seen), writable: true, configurable: true });
	if (value instanceof Map) for (const [key, inner] of value) copy.set(clone(key, seen), clone(inner, seen));
	if (value instanceof Set) for (const inner of value) copy.add(clone(inner, seen));
	for (const name of Object.keys(value)) Object.defineProperty(copy, name, { value: clone(value[name], seen), writable: true, enumerable: true, configurable: true });
	return copy;
}

module.exports = { structuredClone: (value) => clone(value, new Map()) };
