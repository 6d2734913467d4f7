// node:path. The working directory is the application's folder.
const isAbsolute = (path) => path.startsWith('/');
const partsOf = (path) => path.split('/').filter(Boolean);

function normalize(path) {
	const kept = [];
	for (const part of partsOf(path)) {
		if (part === '..' && (isAbsolute(path) || (kept.length > 0 && kept.at(-1) !== '..'))) kept.pop();
		else if (part !== '.') kept.push(part);
	}
	const whole = (isAbsolute(path) ? '/' : '') + kept.join('/') || '.';
	return path.endsWith('/') && whole !== '/' ? `${whole}/` : whole;
}

const join = (...paths) => normalize(paths.filter((path) => path !== '').join('/'));
const resolve = (...paths) => normalize(`${paths.reduce((whole, path) => (isAbsolute(path) ? path : `${whole}/${path}`), '/app')}/.`);
const dirname = (path) => (isAbsolute(path) ? '/' : '') + partsOf(path).slice(0, -1).join('/') || '.';
const extname = (path) => /(?<=.)\.[^.]*$/.exec(basename(path))?.[0] ?? '';

function basename(path, ending) {
	const name = partsOf(path).at(-1) ?? '';
	return ending && name.endsWith(ending) ? name.slice(0, -ending.length) : name;
}

function relative(from, to) {
	const [up, down] = [from, to].map((path) => partsOf(resolve(path)));
	while (up.length > 0 && up[0] === down[0]) [up, down].forEach((parts) => parts.shift());
	return [...up.fill('..'), ...down].join('/');
}

const parse = (path) => ({ root: isAbsolute(path) ? '/' : '', dir: path.includes('/') ? dirname(path) : '', base: basename(path), ext: extname(path), name: basename(path, extname(path)) });

module.exports = { sep: '/', delimiter: ':', isAbsolute, normalize, join, resolve, dirname, basename, extname, relative, parse };
module.exports.posix = module.exports;
