// Finds the file that an import or a require names, by the rules of Node.js, within the application's folder.
const path = require('node/path');

const packages = new Map();
const isFile = (file) => host.fileSize(file) >= 0;

function packageIn(folder) {
	const file = `${folder}/package.json`;
	if (!packages.has(file)) packages.set(file, isFile(file) ? JSON.parse(host.fileText(file)) : undefined);
	return packages.get(file);
}

function* foldersAbove(file) {
	for (let folder = path.dirname(file); folder !== '/'; folder = path.dirname(folder)) yield folder;
}

const withEnding = (name) => ['', '.js', '.json', '.mjs', '.cjs'].map((ending) => name + ending).find(isFile);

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

/** @param kind 'import' or 'require' */
function findFile(specifier, from, kind) {
	if (specifier.startsWith('file:')) return fileOrFolder(require('node/url').fileURLToPath(specifier));
	if (/^[./]/.test(specifier)) return fileOrFolder(path.resolve(path.dirname(from), specifier));
	if (specifier.startsWith('#')) {
		const folder = foldersAbove(from).find(packageIn);
		const target = folder && mapped(packageIn(folder).imports ?? {}, specifier, kind);
		return target && findFile(target, `${folder}/package.json`, kind);
	}
	const [, name, below] = /^((?:@[^/]+\/)?[^/]*)(.*)$/s.exec(specifier);
	for (const above of foldersAbove(from)) {
		const folder = `${above}/node_modules/${name}`;
		if (host.fileSize(folder) === undefined) continue;
		const exported = packageIn(folder)?.exports;
		if (!exported) return fileOrFolder(path.normalize(folder + below));
		const target = mapped(exported, `.${below}`, kind);
		return target && withEnding(path.join(folder, target));
	}
}

/** Whether a file says by its name or by its package that it is an ES module. */
function isDeclaredModule(file) {
	const folder = foldersAbove(file).find(packageIn);
	return file.endsWith('.mjs') || (file.endsWith('.js') && folder !== undefined && packageIn(folder).type === 'module');
}

module.exports = { findFile, isDeclaredModule };
