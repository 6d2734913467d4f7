// Loads the application, and tells the host which paths it answers: see ScriptExports in ScriptApplication.cs.
const { databases, stores } = require('harper/databases');
const { contentTypes, endDeclarations } = require('harper/declarations');
const { HarperError, withPlaces } = require('harper/errors');
const { hasParameters } = require('harper/patterns');
const { declareRules } = require('harper/residency');
const { Resource } = require('harper/resource');
const { classes, resources: paths } = require('harper/paths');
const { handlers } = require('harper/server');
const { Table, STORE } = require('harper/table');
const { allFinished } = require('harper/transactions');
const { beginCall } = require('harper/turns');
const { importFile } = require('modules');

const MAX_NESTING = 8;
const CHECKS = ['allowRead', 'allowCreate', 'allowUpdate', 'allowDelete'];

/** The members of a class that take part in each method of HTTP. The first is the one that answers. */
const MEMBERS = {
	GET: ['get', 'search', 'toJSON', 'allowRead'],
	POST: ['post', 'create', 'allowCreate'],
	PUT: ['put', 'allowCreate', 'allowUpdate'],
	PATCH: ['patch', 'allowCreate', 'allowUpdate'],
	DELETE: ['delete', 'search', 'allowDelete'],
	QUERY: ['search', 'query', 'allowRead'],
	CONNECT: ['connect', 'subscribe', 'allowRead'],
	PUBLISH: ['publish', 'allowUpdate'],
};

/** A class may name its own path. One that begins with a slash does not lie below the object that exports the class. */
function pathOf(Class, name, above) {
	const own = Object.hasOwn(Class, 'path') && typeof Class.path === 'string' ? Class.path : name === 'default' ? '' : name;
	const path = [...(own.startsWith('/') ? [] : above), own.replace(/^\.?\/+/, '')].filter(Boolean).join('/');
	if (/(^|\/)\*[^/]*\/./.test(path)) throw new Error(`The path ${path} of ${Class.name} goes on after a part with *, which takes all that is left`);
	return path;
}

/** A fixed path answers all that begins with it, as in the original. */
function hiddenPaths() {
	const patterns = [...classes.keys()].filter(hasParameters);
	const fixed = patterns.length > 0 ? [...paths.keys()].filter((path) => path !== '' && !hasParameters(path)) : [];
	return patterns.flatMap((pattern) => fixed.filter((path) => pattern.startsWith(`${path}/`))
		.map((path) => `${host.facts.files[0]}: /${pattern} is never reached, because /${path} answers all that begins with it`));
}

function collect(exported, above) {
	for (const [name, value] of Object.entries(exported)) {
		const path = name === 'default' ? above : [...above, name];
		if (value?.prototype instanceof Resource) {
			const own = pathOf(value, name, above);
			// The name stays a path, or a class that guards a table of that name would leave it open.
			if (name !== 'default' && !hasParameters(own) && !classes.has(path.join('/'))) paths.set(path.join('/'), value);
			paths.set(own, value);
		} else if (value && [Object.prototype, null].includes(Object.getPrototypeOf(value)) && above.length < MAX_NESTING && value !== exported) collect(value, path);
	}
}

function describe([path, Class]) {
	const store = Class[STORE];
	const Base = store ? Table : Resource;
	// A method may be a field, which only an instance shows.
	const instance = sample(Class);
	const isOwn = (name) => !instance || Class[name] !== Base[name] || instance[name] !== Base.prototype[name];
	const isPlain = store && !hasParameters(path) && !store.cache && !store.lifeMs && !['parsePath', 'coerceId', 'directURLMapping'].some(isOwn);
	const methods = Object.keys(MEMBERS).filter((method) => method !== 'CONNECT' && method !== 'PUBLISH' && (store || isOwn(MEMBERS[method][0])));
	return {
		path, name: String(Class.name), database: store?.database, table: store?.name,
		methods: [...methods, 'HEAD', 'OPTIONS'],
		inherited: isPlain ? Object.keys(MEMBERS).filter((method) => !MEMBERS[method].some(isOwn)) : [],
		decidesAccess: CHECKS.some(isOwn), hasParameters: hasParameters(path),
	};
}

/** Returns nothing if the constructor needs a request. Then everything counts as the class's own. */
function sample(Class) {
	try {
		return new Class(null, {});
	} catch {
		return undefined;
	}
}

async function load(id) {
	const call = beginCall(id, 'Loading');
	try {
		for (const file of host.facts.files) collect(await importFile(file), []);
		await allFinished();
		const typed = contentTypes.size > 0 ? JSON.parse(host.ownTables()).map(([database, table]) => databases[database][table][STORE]) : [];
		for (const store of stores) {
			if ((store.cache || store.lifeMs || typed.includes(store)) && store.path !== null && !classes.has(store.path)) classes.set(store.path, store.Class);
		}
		const resources = [...classes].map(describe);
		if (handlers.length > 0 && !classes.has('')) resources.push({ path: '', methods: ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'], inherited: [], decidesAccess: true });
		const { computed, warnings } = endDeclarations();
		// Only what the first isolate finds is shown.
		if (host.facts.isolate === 0) warnings.push(...hiddenPaths(), ...require('needs').lacks(true).map((lack) => `${lack} is not available on this node`));
		call.reply(200, 0, JSON.stringify({ resources, residency: declareRules(), computed, warnings, contentTypes: [...contentTypes.keys()] }));
	} catch (error) {
		const lacks = require('needs').lacks(false);
		call.refuse(new HarperError(400, [withPlaces(error), ...(lacks.length > 0 ? ['All that the code uses and this node lacks:', ...lacks] : [])].join('\n')));
	}
}

module.exports = { load };
