// node:path. The working directory is the application's folder.
const text = (path) => require('checks').typed(path, 'path', 'string');
const isAbsolute = (path) => text(path).startsWith('/');
const partsOf = (path) => text(path).split('/').filter(Boolean);

function normalize(path) {
	const kept = [];
	for (const part of partsOf(path)) {
		if (part === '..' && (isAbsolute(path) || (kept.length > 0 && kept.at(-1) !== '..'))) kept.pop();
		else if (part !== '.') kept.push(part);
	}
	const whole = (isAbsolute(path) ? '/' : '') + kept.join('/') || '.';
	return path.endsWith('/') && whole !== '/' ? `${whole}/` : whole;
}

const join = (...paths) => normalize(paths.filter((path) => text(path) !== '').join('/'));
const resolve = (...paths) => normalize(`${paths.reduce((whole, path) => (isAbsolute(path) ? path : `${whole}/${path}`), '/app')}/.`);
const extname = (path) => /(?<=.)(?<!^\.(?=\.$))\.[^.]*$/s.exec(basename(path))?.[0] ?? '';

/** Where the slash before the last name stands. */
const lastSlash = (path) => text(path).replace(/(?<!\/)\/+$/, '').lastIndexOf('/');

function dirname(path) {
	const end = lastSlash(path);
	return end <= 0 ? (isAbsolute(path) ? '/' : '.') : end === 1 && isAbsolute(path) ? '//' : path.slice(0, end);
}

function basename(path, ending) {
	const name = partsOf(path).at(-1) ?? '';
	return ending && name.endsWith(ending) && (name !== ending || path === ending) ? name.slice(0, -ending.length) : name;
}

function relative(from, to) {
	const [up, down] = [from, to].map((path) => partsOf(resolve(path)));
	while (up.length > 0 && up[0] === down[0]) [up, down].forEach((parts) => parts.shift());
	return [...up.fill('..'), ...down].join('/');
}

function parse(path) {
	const [root, base, ext] = [isAbsolute(path) ? '/' : '', basename(path), extname(path)];
	return { root, dir: path.slice(0, Math.max(lastSlash(path), 0)) || root, base, ext, name: base.slice(0, base.length - ext.length) };
}

function format({ root = '', dir, base, name = '', ext = '' }) {
	const file = base || name + ext.replace(/^(?=[^.])/, '.');
	return !dir || dir === root ? root + file : `${dir}/${file}`;
}

module.exports = { sep: '/', delimiter: ':', isAbsolute, normalize, join, resolve, dirname, basename, extname, relative, parse, format };
module.exports.posix = module.exports;
