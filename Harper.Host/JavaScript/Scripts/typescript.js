// Takes the types out of TypeScript. Every line stays where it is, so errors name the lines of the source.
const { transform } = require('packages/typescript');

const NAMESPACE = /^[ \t]*(export\s+)?namespace\s+[\w$.]+\s*\{/m;
const made = new Map();

function compile(file) {
	if (/\.d\.[cm]?ts$/.test(file)) return '';
	const [text, name] = [host.fileText(file), file.slice('/app/'.length)];
	let code;
	try {
		({ code } = transform(text, { transforms: ['typescript'], disableESTransforms: true }));
	} catch (error) {
		throw new SyntaxError(`${error.message.replace(/ \(\d+:\d+\)$/, '')} at ${name}:${error.loc?.line}:${error.loc?.column}`);
	}

	// The compiler would drop a namespace with all the code in it.
	const found = NAMESPACE.exec(text);
	const line = found && text.slice(0, found.index).split('\n').length;
	if (found && !NAMESPACE.test(code.split('\n')[line - 1]) && !/^(export\s+)?declare\s+(module|global|namespace)\b/m.test(text)) {
		throw new SyntaxError(`A namespace does not run here: use a module, or "declare namespace" for types, at ${name}:${line}`);
	}
	return code;
}

function withoutTypes(file) {
	if (!made.has(file)) made.set(file, compile(file));
	return made.get(file);
}

module.exports = { withoutTypes };
