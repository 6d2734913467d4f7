// Loads the application's modules. V8 links ES modules itself; CommonJS, JSON and built-in modules reach it as small ES modules that pass their exports on.
const { dirname } = require('node/path');
const { findFile, isDeclaredModule } = require('resolution');

const BUILT_IN = '/built-in/';
const MODULE_SYNTAX = /import statement outside a module|Unexpected token 'export'|import\.meta|await is only valid/;
const SHELF = "globalThis[Symbol.for('harper.modules')]";
const shelf = (globalThis[Symbol.for('harper.modules')] = new Map());
const loaded = new Map();

function resolve(specifier, from, kind = 'import') {
	if (/^harper(db)?(\/v[12])?$/.test(specifier)) return `${BUILT_IN}harper/index`;
	const builtIn = `node/${specifier.replace(/^node:/, '')}`;
	if (require(builtIn)) return BUILT_IN + builtIn;
	const file = findFile(specifier, from ?? '/app/resources.js', kind);
	if (/\.(node|[cm]?tsx?)$/.test(file)) throw new Error(`${file} is not JavaScript: TypeScript must be compiled first, and native modules do not run here`);
	if (file) return file;
	const where = /^[./]/.test(specifier) ? "it is not in the application's folder" : 'it is neither in node_modules nor among the modules of Node.js that run here (docs/javascript.md)';
	throw Object.assign(new Error(`Cannot find module '${specifier}', which ${from} needs: ${where}`), { code: 'MODULE_NOT_FOUND' });
}

/** Returns nothing for an ES module. */
function compile(file) {
	if (isDeclaredModule(file)) return undefined;
	const text = host.fileText(file).replace(/^#!/, '//');
	if (file.endsWith('.json')) return (exports, require, module) => (module.exports = JSON.parse(text));
	try {
		return host.evaluate(file, `(function (exports, require, module, __filename, __dirname) { ${text}\n})`, false);
	} catch (error) {
		if (!MODULE_SYNTAX.test(error.message) && !/^(import|export)\s/m.test(text)) throw error;
	}
}

/** Runs a module unless it has run. Returns nothing for an ES module. */
function commonModule(file) {
	if (file.startsWith(BUILT_IN)) return { exports: require(file.slice(BUILT_IN.length)) };
	if (loaded.has(file)) return loaded.get(file);
	const run = compile(file);
	const module = run && { id: file, filename: file, exports: {} };
	loaded.set(file, module);
	try {
		run?.call(module.exports, module.exports, createRequire(file), module, file, dirname(file));
	} catch (error) {
		loaded.delete(file);
		throw error;
	}
	return module;
}

function createRequire(from) {
	const find = (specifier) => resolve(specifier, from, 'require');
	return Object.assign((specifier) => {
		const module = commonModule(find(specifier));
		if (module) return module.exports;
		throw Object.assign(new Error(`'${specifier}' is an ES module: ${from} must use import, not require`), { code: 'ERR_REQUIRE_ESM' });
	}, { resolve: find });
}

function moduleText(file) {
	const module = commonModule(file);
	if (!module) return host.fileText(file);
	shelf.set(file, module.exports);
	const names = file.endsWith('.json') ? [] : Object.keys(Object(module.exports)).filter((name) => name !== 'default').map((name) => JSON.stringify(name));
	return `const all = ${SHELF}.get(${JSON.stringify(file)}); export default all;${names.map((name, at) => `const _${at} = all[${name}]; export { _${at} as ${name} };`).join('')}`;
}

/** The exports of one of the application's own files, once its top-level awaits have ended. */
async function importFile(name) {
	const file = resolve(`/app/${name}`, '/app/config.yaml');
	const common = commonModule(file);
	if (common) return typeof common.exports === 'function' ? { default: common.exports } : common.exports;
	const quoted = JSON.stringify(file);
	await host.evaluate(`/runtime/import/${name}`, `import * as all from ${quoted}; ${SHELF}.set(${quoted}, all); await 0;`, true);
	return shelf.get(file);
}

module.exports = { resolve, moduleText, createRequire, importFile };
