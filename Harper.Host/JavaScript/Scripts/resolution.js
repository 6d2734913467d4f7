// Finds the file that an import or a require names, by the rules of Node.js, within the application's folder.
const path = require('node/path');

/** What a package's field `browser` gives for a module that it does without. */
const EMPTY = '/built-in/empty';
const packages = new Map();
const usualFiles = new Map();
const isFile = (file) => host.fileSize(file) >= 0;

function packageIn(folder) {
	const file = `${folder}/package.json`;
	if (!packages.has(file)) packages.set(file, isFile(file) ? JSON.parse(host.fileText(file)) : undefined);
	return packages.get(file);
}

function* foldersAbove(file) {
	for (let folder = path.dirname(file); folder !== '/'; folder = path.dirname(folder)) yield folder;
}

/** TypeScript names its files by the ending that they would have once compiled. */
const withEnding = (name) =>
	[...['', '.js', '.json', '.mjs', '.cjs', '.ts'].map((ending) => name + ending), name.replace(/\.([cm]?)js$/, '.$1ts')].find(isFile);

function fileOrFolder(name) {
	const main = () => path.join(name, packageIn(name)?.main ?? 'index');
	return withEnding(name) ?? withEnding(main()) ?? withEnding(`${main()}/index`) ?? withEnding(`${name}/index`);
}

function chosen(target, conditions) {
	if (target === null || typeof target !== 'object') return target;
	for (const [condition, inner] of Object.entries(target)) {
		const found = Array.isArray(target) || conditions.includes(condition) ? chosen(inner, conditions) : undefined;
		if (found !== undefined) return found;
	}
}

/** Looks a name up in the "exports" or "imports" of a package. A build for workers or browsers is preferred, because it needs less of Node.js. */
function mapped(map, name, kind) {
	const pick = (target) => chosen(target, ['worker', 'browser', kind, 'default']) ?? chosen(target, ['node', kind, 'default']);
	if (typeof map === 'string' || !Object.keys(map).some((key) => /^[.#]/.test(key))) map = { '.': map };
	if (Object.hasOwn(map, name)) return pick(map[name]);
	for (const pattern of Object.keys(map).filter((key) => key.includes('*')).sort((one, other) => other.indexOf('*') - one.indexOf('*') || other.length - one.length)) {
		const [before, after] = pattern.split('*');
		if (name.startsWith(before) && name.endsWith(after)) return pick(map[pattern])?.replaceAll('*', name.slice(before.length, name.length - after.length));
	}
}

/** The file for browsers that a package names in place of one of its own. */
function forBrowsers(file, from) {
	const folder = file && foldersAbove(file).find((above) => /\/node_modules\/(@[^/]+\/)?[^/@][^/]*$/.test(above));
	const { browser, exports } = (folder && packageIn(folder)) ?? {};
	// A package with `exports` names its entries there.
	const pairs = typeof browser === 'string' ? (exports ? [] : [['.', browser]]) : Object.entries(browser ?? {});
	const [, other] = pairs.find(([usual]) => /^\.|\/|\.\w+$/.test(usual) && fileOrFolder(path.join(folder, usual)) === file) ?? [];
	const chosen = other === false ? EMPTY : typeof other === 'string' && fileOrFolder(path.join(folder, other));
	if (!chosen || chosen === from) return file;
	if (chosen !== file) usualFiles.set(chosen, file);
	return chosen;
}

/** @param kind 'import' or 'require' */
function findFile(specifier, from, kind) {
	const folder = foldersAbove(from).find(packageIn);
	const own = folder?.includes('/node_modules/') ? packageIn(folder).browser : undefined;
	const other = /^[./#]/.test(specifier) || typeof own !== 'object' ? undefined : own?.[specifier];
	if (other === false) return EMPTY;
	return forBrowsers((typeof other === 'string' && findUsual(other, `${folder}/package.json`, kind)) || findUsual(specifier, from, kind), from);
}

function findUsual(specifier, from, kind) {
	if (specifier.startsWith('file:')) return fileOrFolder(require('node/url').fileURLToPath(specifier));
	if (/^[./]/.test(specifier)) return fileOrFolder(path.resolve(path.dirname(from), specifier));
	if (specifier.startsWith('#')) {
		const folder = foldersAbove(from).find(packageIn);
		const target = folder && mapped(packageIn(folder).imports ?? {}, specifier, kind);
		return target && findUsual(target, `${folder}/package.json`, kind);
	}
	const [, name, below] = /^((?:@[^/]+\/)?[^/]*)(.*)$/s.exec(specifier);
	const own = foldersAbove(from).find(packageIn);
	const places = foldersAbove(from).map((above) => `${above}/node_modules/${name}`).toArray();
	// A package may import itself by its name.
	for (const folder of own && packageIn(own).name === name && packageIn(own).exports ? [own] : places) {
		if (host.fileSize(folder) === undefined) continue;
		const exported = packageIn(folder)?.exports;
		if (!exported) return fileOrFolder(path.normalize(folder + below));
		const target = mapped(exported, `.${below}`, kind);
		return target && withEnding(path.join(folder, target));
	}
}

/** Whether a file says by its name or by its package that it is an ES module. */
function isDeclaredModule(file) {
	const folder = foldersAbove(file).find((above) => above.endsWith('/node_modules') || packageIn(above));
	return /\.m[jt]s$/.test(file) || (/\.[jt]s$/.test(file) && folder !== undefined && packageIn(folder)?.type === 'module');
}

module.exports = { EMPTY, findFile, isDeclaredModule, replacedBy: (file) => usualFiles.get(file) };
