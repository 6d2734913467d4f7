// Deep equality, as node:assert and util.isDeepStrictEqual judge it.
const tagOf = (value) => Object.prototype.toString.call(value);
const isObject = (value) => typeof value === 'object' && value !== null;
const BOXES = [Number, String, Boolean, BigInt, Symbol, Date];

// oxlint-disable-next-line eqeqeq
const isLooselyEqual = (one, other) => one == other || (Number.isNaN(one) && Number.isNaN(other));

function haveSameMembers(one, other, isSame) {
	const left = [...other];
	return one.size === other.size && [...one].every((member) => {
		const at = left.findIndex((candidate) => isSame(member, candidate));
		return at >= 0 && left.splice(at, 1);
	});
}

function haveSameContent(one, other, isSame) {
	const Box = BOXES.find((kind) => tagOf(one) === `[object ${kind.name}]`);
	if (Box) return Object.is(one.valueOf(), other.valueOf());
	if (Array.isArray(one)) return one.length === other.length;
	if (one instanceof RegExp) return String(one) === String(other) && one.lastIndex === other.lastIndex;
	if (one instanceof Error) return ['name', 'message', 'cause', 'errors'].every((name) => isSame(one[name], other[name]));
	if (one instanceof Set || one instanceof Map) return haveSameMembers(one, other, isSame);
	if (one instanceof ArrayBuffer) return isSame(new Uint8Array(one), new Uint8Array(other));
	if (one instanceof DataView) return isSame(...[one, other].map((view) => new Uint8Array(view.buffer, view.byteOffset, view.byteLength)));
	if (one instanceof WeakMap || one instanceof WeakSet || one instanceof Promise) return false;
	return typeof one.href !== 'string' || one.href === other.href;
}

function isDeepEqual(first, second, isStrict) {
	const open = new Map();
	const keysOf = (value) => (isStrict ? Reflect.ownKeys(value).filter((key) => Object.prototype.propertyIsEnumerable.call(value, key)) : Object.keys(value));
	function isSame(one, other) {
		if (!isObject(one) || !isObject(other)) return isStrict ? Object.is(one, other) : !isObject(one) && !isObject(other) && isLooselyEqual(one, other);
		if (one === other || open.get(one)?.has(other)) return true;
		if (tagOf(one) !== tagOf(other) || (isStrict && Object.getPrototypeOf(one) !== Object.getPrototypeOf(other))) return false;
		open.set(one, (open.get(one) ?? new Set()).add(other));
		const [keys, others] = [keysOf(one), new Set(keysOf(other))];
		const holds = haveSameContent(one, other, isSame) && keys.length === others.size && keys.every((key) => others.has(key) && isSame(one[key], other[key]));
		open.get(one).delete(other);
		return holds;
	}
	return isSame(first, second);
}

module.exports = { isDeepEqual, isLooselyEqual };
