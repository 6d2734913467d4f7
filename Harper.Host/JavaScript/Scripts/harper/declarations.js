// What code tells the node while it loads, besides its classes and rules of residency.
const { HarperError } = require('harper/errors');

const WARNING = 3;
const declared = { computed: [], warnings: [] };
/** The handlers of `contentTypes`, by their media type. */
const contentTypes = new Map();
let hasLoaded = false;

/** The file and line from which the application has called. */
const place = () => /\/app\/(.+?:\d+):\d+/.exec(new Error().stack)?.[1] ?? host.facts.files[0];

function whileLoading(what) {
	if (hasLoaded) throw new HarperError(500, `${what} must be called while the application loads`);
}

function warn(text) {
	if (hasLoaded) host.log(WARNING, text);
	else declared.warnings.push(`${place()}: ${text}`);
}

function setComputed({ database, name: table }, attribute, compute) {
	whileLoading('setComputedAttribute');
	declared.computed.push({ database, table, attribute: String(attribute), text: String(compute), place: place() });
}

contentTypes.set = (type, handler) => {
	whileLoading('contentTypes.set');
	return Map.prototype.set.call(contentTypes, String(type).toLowerCase(), handler);
};

/** The application's own type that the client wishes for most, with its handler; nothing if it prefers one of the node's. */
function acceptedType(context) {
	if (contentTypes.size === 0) return undefined;
	const wishes = (context.headers.get('accept') ?? '').toLowerCase().split(',').map((range) => ({
		type: range.split(';')[0].trim(), weight: Number(/;\s*q=([\d.]+)/.exec(range)?.[1] ?? 1),
	}));
	const [{ type, weight }] = wishes.sort((one, other) => other.weight - one.weight);
	const handler = contentTypes.get(type);
	return weight > 0 && (handler?.serialize || handler?.serializeStream) ? { type, handler } : undefined;
}

function endDeclarations() {
	hasLoaded = true;
	return declared;
}

module.exports = { contentTypes, acceptedType, setComputed, warn, endDeclarations };
