// Paths with parameters, such as shop/:id/parts/*rest. The host has chosen the class already: see PathPattern.cs.
const { HarperError } = require('harper/errors');

const hasParameters = (path) => /(^|\/)[:*]/.test(path);

function decoded(text) {
	try {
		return decodeURIComponent(text);
	} catch {
		throw new HarperError(400, 'URI malformed: a percent sign is written as %25, and text as UTF-8', 'URIError');
	}
}

function parametersOf(pattern, pathname) {
	const given = pathname.slice(1).replace(/\/$/, '').split('/');
	return Object.fromEntries(pattern.split('/').flatMap((part, at) => {
		if (part.startsWith(':')) return [[part.slice(1), decoded(given[at])]];
		return part.startsWith('*') ? [[part.slice(1) || 'wildcard', decoded(given.slice(at).join('/'))]] : [];
	}));
}

module.exports = { hasParameters, parametersOf, decoded };
