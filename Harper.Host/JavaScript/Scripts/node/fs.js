// node:fs, for reading the application's own files: see FileCalls.cs.
const { Buffer } = require('node/buffer');
const { callbackify } = require('node/util');

const pathOf = (path) => (typeof path === 'string' ? path : require('node/url').fileURLToPath(path));
const failure = (code, text) => Object.assign(new Error(`${code}: ${text}`), { code });

const calls = {
	readFile(path, options) {
		const encoding = typeof options === 'string' ? options : options?.encoding;
		const bytes = Buffer.from(host.fileBytes(pathOf(path)).buffer);
		return encoding ? bytes.toString(encoding) : bytes;
	},
	readdir(path, options) {
		const names = JSON.parse(host.fileNames(pathOf(path)));
		return options?.withFileTypes ? names.map((name) => ({ name, ...calls.stat(`${pathOf(path)}/${name}`) })) : names;
	},
	stat(path) {
		const size = host.fileSize(pathOf(path));
		if (size === undefined) throw failure('ENOENT', `no such file or directory, '${path}'`);
		return { size: Math.max(size, 0), isFile: () => size >= 0, isDirectory: () => size < 0 };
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
