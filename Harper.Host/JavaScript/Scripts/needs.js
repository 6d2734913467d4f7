// Finds all that an application uses and this node lacks, so that its author learns it in one go. ScriptNeeds.cs reads the texts.
const { resolve, builtInOf, ownFiles, sourceOf } = /** @type {any} */ (require('modules'));

const MAX_FILES = 2000;
const MAX_NAMED = 40;
const ABSENT = /^(server\.(ws|socket|upgrade)|process\.exit|context\.login|WebAssembly\..*)$/;
/** A module that has loaded can only lack what it takes later. Most have none of these words, and need not be parsed. */
const TAKES_LATER = /\b(server\.(ws|socket|upgrade)|process\.exit|context\.login|WebAssembly|(import|require)\s*\(|import\s+(\*|[\w$]+[\s,]))/;

/** @returns {{ lack?: string, file?: string }} what is missing, or else the file that is needed */
function judge({ module, name, isRequired }, from) {
	if (module === null) return { lack: ABSENT.test(name) ? name : undefined };
	let file;
	try {
		file = resolve(module, from, isRequired ? 'require' : 'import');
	} catch {
		return { lack: `the module '${module}'` };
	}
	const builtIn = builtInOf(file);
	if (!builtIn) return { file };
	return { lack: name === null || name === 'default' || name in builtIn ? undefined : `${name} of '${module}'` };
}

/**
 * @param {boolean} hasLoaded false: the load has failed, so the files of packages are read too
 * @returns {string[]} each lack once, with the first place that has it
 */
function lacks(hasLoaded) {
	const files = new Set(hasLoaded ? ownFiles : host.facts.files.map((name) => `/app/${name}`));
	const found = new Map();
	for (const from of files) {
		const isOwn = !from.includes('/node_modules/');
		let needs;
		try {
			const text = sourceOf(from);
			needs = hasLoaded && !TAKES_LATER.test(text) ? [] : JSON.parse(host.needs(text));
		} catch {
			continue;
		}
		// A package often holds ways that it never takes here.
		for (const need of needs.filter(({ isAlways }) => isOwn || isAlways)) {
			const { lack, file } = judge(need, from);
			if (lack && !found.has(lack)) found.set(lack, `${from.slice('/app/'.length)}:${need.line}: ${lack}`);
			const isWanted = file?.startsWith('/app/') && !file.endsWith('.json') && !(hasLoaded && file.includes('/node_modules/'));
			if (isWanted && files.size < MAX_FILES) files.add(file);
		}
	}
	const all = [...found.values()];
	return all.length > MAX_NAMED ? [...all.slice(0, MAX_NAMED), `${all.length - MAX_NAMED} more`] : all;
}

module.exports = { lacks };
