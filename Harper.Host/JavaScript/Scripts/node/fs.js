// node:fs, for reading the application's own files: see FileCalls.cs.
const { Buffer } = require('node/buffer');
const { callbackify } = require('node/util');

const pathOf = (path) => (typeof path === 'string' || path instanceof Buffer ? String(path) : require('node/url').fileURLToPath(path));
const failure = (code, text) => Object.assign(new Error(`${code}: ${text}`), { code });

const calls = {
	readFile(path, options) {
		const encoding = typeof options === 'string' ? options : options?.encoding;
		const bytes = Buffer.from(host.fileBytes(pathOf(path)).buffer);
		return encoding ? bytes.toString(encoding) : bytes;
	},
	readdir(path, options) {
		const names = JSON.parse(host.fileNames(pathOf(path)));
		const entries = names.map((name) => ({ name, parentPath: pathOf(path), ...calls.stat(`${pathOf(path)}/${name}`) }));
		const below = (options?.recursive ? entries.filter((entry) => entry.isDirectory()) : []).flatMap(({ name }) =>
			calls.readdir(`${pathOf(path)}/${name}`, options).map((inner) => (options.withFileTypes ? inner : `${name}/${inner}`)));
		return [...(options?.withFileTypes ? entries : names), ...below];
	},
	stat(path, options) {
		const size = host.fileSize(pathOf(path));
		if (size !== undefined) return { size: Math.max(size, 0), isFile: () => size >= 0, isDirectory: () => size < 0 };
		if (options?.throwIfNoEntry === false) return undefined;
		throw failure('ENOENT', `no such file or directory, '${path}'`);
	},
	access: (path) => void calls.stat(path),
};

for (const name of ['writeFile', 'appendFile', 'mkdir', 'rm', 'unlink', 'rename']) {
	calls[name] = () => {
		throw failure('EROFS', 'an application cannot change files: keep its data in a table');
	};
}

const fs = (module.exports = { promises: {}, existsSync: (path) => host.fileSize(pathOf(path)) !== undefined });
for (const [name, call] of Object.entries(calls)) {
	fs[`${name}Sync`] = call;
	fs.promises[name] = async (...values) => call(...values);
	fs[name] = callbackify(call);
}
