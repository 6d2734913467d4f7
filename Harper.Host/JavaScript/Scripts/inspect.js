// util.inspect. It writes values as Node.js does, but always on one line.
const { withPlaces } = require('harper/errors');

const MAX_PARTS = 100;
const CUSTOM = Symbol.for('nodejs.util.inspect.custom');

/** @type {(text: string) => string} */
function quoted(text) {
	const mark = ["'", '"', '`'].find((candidate) => !text.includes(candidate)) ?? "'";
	return mark + JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll(mark, `\\${mark}`) + mark;
}

/** @type {(value: Function) => string} */
function callable(value) {
	if (/^class\b/.test(Function.prototype.toString.call(value))) return `[class ${value.name || '(anonymous)'}]`;
	return `[${value.constructor.name}${value.name ? `: ${value.name}` : ' (anonymous)'}]`;
}

/** @type {(value: any, depth: number, above: unknown[]) => string} */
function show(value, depth, above) {
	if (typeof value === 'string') return quoted(value);
	if (typeof value === 'function') return callable(value);
	if (typeof value === 'bigint') return `${value}n`;
	if (typeof value !== 'object' || value === null || value instanceof RegExp) return Object.is(value, -0) ? '-0' : String(value);
	if (typeof value[CUSTOM] === 'function') {
		const own = value[CUSTOM](depth, { depth, stylize: String }, inspect);
		if (own !== value) return typeof own === 'string' ? own : show(own, depth, above);
	}
	if (value instanceof Error) return withPlaces(value);
	if (value instanceof Date) return value.toJSON() ?? 'Invalid Date';
	if (above.includes(value)) return '[Circular]';
	const name = Object.getPrototypeOf(value)?.constructor?.name;
	if (depth < 0) return `[${name ?? 'Object'}]`;

	const inner = (/** @type {unknown} */ part) => show(part, depth - 1, [...above, value]);
	const isList = Array.isArray(value) || (ArrayBuffer.isView(value) && 'length' in value);
	const isCollection = isList || value instanceof Map || value instanceof Set;
	const keys = isCollection ? undefined : Object.keys(value);
	const size = keys?.length ?? value.length ?? value.size;
	const parts = Iterator.from(keys ?? value).take(MAX_PARTS).toArray().map((/** @type {any} */ part) => {
		if (keys) return `${/^[a-z_]\w*$/i.test(part) ? part : quoted(part)}: ${inner(value[part])}`;
		return value instanceof Map ? part.map(inner).join(' => ') : inner(part);
	});
	if (size > MAX_PARTS) parts.push(`... ${size - MAX_PARTS} more items`);
	const kind = name === undefined ? '[Object: null prototype] ' : name === 'Object' || name === 'Array' ? '' : `${name}${isCollection ? `(${size})` : ''} `;
	return kind + (isList ? '[' : '{') + (size > 0 ? ` ${parts.join(', ')} ` : '') + (isList ? ']' : '}');
}

/** @type {(value: unknown, options?: { depth?: number | null }, formerDepth?: number | null) => string} */
function inspect(value, options, formerDepth = 2) {
	const { depth = formerDepth } = Object(options);
	return show(value, depth ?? Number.POSITIVE_INFINITY, []);
}

module.exports = { inspect: Object.assign(inspect, { custom: CUSTOM }) };
