// Loads the application's modules. V8 links ES modules itself; CommonJS, JSON and built-in modules reach it as small ES modules that pass their exports on.
const { importedNames } = require('common-imports');
const { currentScope } = require('harper/turns');
const { dirname } = require('node/path');
const { EMPTY, findFile, isDeclaredModule, replacedBy } = require('resolution');

const BUILT_IN = '/built-in/';
const DEFERRED = '/deferred/';
const MODULE_SYNTAX = /import statement outside a module|Unexpected token 'export'|import\.meta|await is only valid/;
const SHELF = "globalThis[Symbol.for('harper.modules')]";
const shelf = (globalThis[Symbol.for('harper.modules')] = new Map());
const loaded = new Map();
const compiled = new Map();
const ownFiles = new Set();
/** The CommonJS modules that are running, each with the modules that have taken its exports meanwhile. */
const unfinished = new Set();
const takers = new Map();
/** The imports of CommonJS modules that are linked and have not run, by the path of the ES module that stands for each. */
const deferred = new Map();
/** For each ES module that is linked and has not ended: a function that says that it has. */
const endings = new Map();
let [lastDeferred, linking, isStopping, stoppedModule] = [0, 0, false, undefined];

function resolve(specifier, from, kind = 'import') {
	if (/^harper(db)?(\/v[12])?$/.test(specifier)) return `${BUILT_IN}harper/index`;
	const builtIn = `node/${specifier.replace(/^node:/, '')}`;
	if (require(builtIn)) return BUILT_IN + builtIn;
	const file = findFile(specifier, from ?? '/app/resources.js', kind);
	if (/\.(node|[jt]sx)$/.test(file)) throw new Error(`${file} cannot be loaded: JSX must be compiled first, and native modules do not run here`);
	if (file) return file;
	const where = /^[./]/.test(specifier) ? "it is not in the application's folder" : 'it is neither in node_modules nor among the modules of Node.js that run here (docs/guides/javascript.md)';
	throw Object.assign(new Error(`Cannot find module '${specifier}', which ${from} needs: ${where}`), { code: 'MODULE_NOT_FOUND' });
}

const sourceOf = (file) => (/\.[cm]?ts$/.test(file) ? require('typescript').withoutTypes(file) : host.fileText(file));
const builtInOf = (file) => (file.startsWith(BUILT_IN) && file !== EMPTY ? require(file.slice(BUILT_IN.length)) : undefined);

/** Returns nothing for an ES module. */
function compile(file) {
	if (!file.includes('/node_modules/') && !file.endsWith('.json')) ownFiles.add(file);
	if (isDeclaredModule(file)) return undefined;
	const text = sourceOf(file).replace(/^#!/, '//');
	if (file.endsWith('.json')) return (exports, require, module) => (module.exports = JSON.parse(text));
	try {
		return host.evaluate(file, `(function (exports, require, module, __filename, __dirname) { ${text}\n})`, false);
	} catch (error) {
		if (!MODULE_SYNTAX.test(error.message) && !/^(import|export)\s/m.test(text)) throw error;
	}
}

function compiledOf(file) {
	if (!compiled.has(file)) compiled.set(file, compile(file));
	return compiled.get(file);
}

/** A module in a circle of requires may hold the exports of one that never ended, so it goes too. */
function forget(file) {
	unfinished.delete(file);
	if (loaded.delete(file)) for (const taker of takers.get(file) ?? []) forget(taker);
	takers.delete(file);
}

/** Runs a module unless it has run. Returns nothing for an ES module. */
function commonModule(file) {
	if (file === EMPTY) return { exports: {} };
	if (file.startsWith(BUILT_IN)) return { exports: require(file.slice(BUILT_IN.length)) };
	if (loaded.has(file)) return loaded.get(file);
	const run = compiledOf(file);
	if (!run) return undefined;
	const module = { id: file, filename: file, exports: {} };
	unfinished.add(file);
	loaded.set(file, module);
	try {
		run.call(module.exports, module.exports, createRequire(file), module, file, dirname(file));
	} catch (error) {
		forget(file);
		// A build for browsers may need a window, where the usual one needs nothing that is missing here.
		const usual = error instanceof ReferenceError && replacedBy(file) && commonModule(replacedBy(file));
		if (!usual) throw error;
		loaded.set(file, usual);
		return usual;
	}
	unfinished.delete(file);
	return module;
}

/** Starts an ES module. Its exports are on the shelf when it has ended. */
function evaluate(file) {
	const quoted = JSON.stringify(file);
	return host.evaluate(`/runtime/import${file}`, `import * as all from ${quoted}; ${SHELF}.set(${quoted}, all); await 0;`, true);
}

function requireModule(file, specifier, from) {
	const refusal = (code, why) => Object.assign(new Error(`'${specifier}' is an ES module ${why}: ${from} must use import, not require`), { code });
	// V8 cannot link one module while it links another.
	if (!shelf.has(file) && linking > 0) throw refusal('ERR_REQUIRE_ESM', 'that is needed while other imports are linked');
	if (!shelf.has(file)) evaluate(file);
	if (!shelf.has(file)) throw refusal('ERR_REQUIRE_ASYNC_MODULE', 'that awaits something at its top level');
	const all = shelf.get(file);
	if ('module.exports' in all) return all['module.exports'];
	// Code that was compiled from ES modules looks for this mark before it takes the default.
	return 'default' in all && !('__esModule' in all) ? new Proxy(all, { get: (_, name) => name === '__esModule' || all[name] }) : all;
}

function createRequire(from) {
	const find = (specifier) => resolve(specifier, from, 'require');
	return Object.assign((specifier) => {
		const file = find(specifier);
		const module = commonModule(file);
		if (module && unfinished.has(from)) takers.set(file, (takers.get(file) ?? new Set()).add(from));
		return module ? module.exports : requireModule(file, specifier, from);
	}, { resolve: find });
}

/** The path of the module that V8 gets for an import. A CommonJS module gets one for each import, so that it can run in its turn among the others. */
function link(specifier, from) {
	const file = resolve(specifier, from);
	const mayWait = /^\/app\/.*(?<!\.json)$/s.test(file) && !loaded.has(file) && from?.startsWith('/app/') && compiledOf(file) && !compiledOf(from);
	const names = mayWait && importedNames(sourceOf(from), specifier);
	if (!names) return file;
	const path = `${DEFERRED}${++lastDeferred}`;
	deferred.set(path, { file, names, specifier, work: currentScope()?.work });
	return path;
}

shelf.run = (path) => {
	const { file, names, specifier } = shelf.get(path);
	deferred.delete(path);
	const all = commonModule(file).exports;
	const missing = names.find((name) => !Object.hasOwn(Object(all), name));
	if (missing) throw new SyntaxError(`The requested module '${specifier}' does not provide an export named '${missing}'`);
	return all;
};

shelf.end = (file) => endings.get(file)();

const passingOn = (all, names) => `const all = ${all}; export default all;`
	+ names.map((name) => JSON.stringify(name)).map((name, at) => `const _${at} = all[${name}]; export { _${at} as ${name} };`).join('');

/** V8 never runs an ES module twice, so one that was stopped halfway can only be loaded again in a new isolate. */
function watched(file) {
	const work = currentScope()?.work;
	const text = sourceOf(file);
	if (!work || work.name === 'Loading') return text;
	endings.set(file, work.ifStopped(() => isStopping && (stoppedModule = file)));
	return `${text}\n;${SHELF}.end(${JSON.stringify(file)});`;
}

function moduleText(file) {
	if (deferred.has(file)) {
		shelf.set(file, deferred.get(file));
		return passingOn(`${SHELF}.run(${JSON.stringify(file)})`, deferred.get(file).names);
	}
	const isCode = file.startsWith('/app/') && !file.endsWith('.json');
	if (isCode && !compiledOf(file)) return watched(file);
	linking++;
	try {
		// Only a module that has run shows all its exports. Those that are imported before it must run first.
		if (isCode && !loaded.has(file)) for (const earlier of deferred.values()) if (earlier.work === currentScope()?.work) commonModule(earlier.file);
		shelf.set(file, commonModule(file).exports);
	} finally {
		linking--;
	}
	const names = file.endsWith('.json') ? [] : Object.keys(Object(shelf.get(file))).filter((name) => name !== 'default');
	return passingOn(`${SHELF}.get(${JSON.stringify(file)})`, names);
}

/** Forgets the modules that a stopped turn has left half made. V8 runs no catch and no finally when it stops a turn. */
function afterStop(endWork) {
	for (const file of unfinished) forget(file);
	deferred.clear();
	[linking, isStopping] = [0, true];
	endWork();
	isStopping = false;
	if (stoppedModule) host.retire(`${stoppedModule.slice('/app/'.length)} was stopped while it loaded`);
}

/** The exports of one of the application's own files, once its top-level awaits have ended. */
async function importFile(name) {
	const file = resolve(`/app/${name}`, '/app/config.yaml');
	const common = commonModule(file);
	if (common) return typeof common.exports === 'function' ? { default: common.exports } : common.exports;
	await evaluate(file);
	return shelf.get(file);
}

module.exports = { link, moduleText, afterStop, createRequire, importFile, resolve, builtInOf, ownFiles, sourceOf };
