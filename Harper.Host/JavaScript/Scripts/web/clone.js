// structuredClone.
function clone(value, seen) {
	if (typeof value === 'function' || typeof value === 'symbol') throw new DOMException(`A ${typeof value} cannot be cloned`, 'DataCloneError');
	if (typeof value !== 'object' || value === null || value instanceof Blob) return value;
	if (seen.has(value)) return seen.get(value);
	if (value instanceof ArrayBuffer) return value.slice(0);
	if (value instanceof Date || value instanceof RegExp || ArrayBuffer.isView(value)) return new value.constructor(value);
	const copy = value instanceof Map ? new Map() : value instanceof Set ? new Set() : value instanceof Error ? new Error(value.message) : Array.isArray(value) ? [] : {};
	seen.set(value, copy);
	if (value instanceof Map) for (const [key, inner] of value) copy.set(clone(key, seen), clone(inner, seen));
	if (value instanceof Set) for (const inner of value) copy.add(clone(inner, seen));
	for (const name of Object.keys(value)) Object.defineProperty(copy, name, { value: clone(value[name], seen), writable: true, enumerable: true, configurable: true });
	return copy;
}

module.exports = { structuredClone: (value) => clone(value, new Map()) };
