// The first script of an isolate. It takes the host's functions, loads the other scripts when they are first needed, and returns the way in.
(functions) => {
	'use strict';
	const host = {};
	const loaded = new Map();

	function require(name) {
		let module = loaded.get(name);
		if (module) return module.exports;
		const text = functions.script(`${name}.js`);
		if (text === undefined) return undefined;
		loaded.set(name, (module = { exports: {} }));
		functions.evaluate(`/runtime/${name}.js`, `(module, require, host) => { 'use strict'; ${text}\n}`, false)(module, require, host);
		return module.exports;
	}

	for (const [name, call] of Object.entries(functions)) {
		host[name] = (...values) => {
			let result;
			try {
				result = call(...values);
			} catch (failure) {
				throw require('harper/errors').fromHost(failure.message);
			}
			return typeof result === 'bigint' ? require('harper/turns').promiseOf(Number(result)) : result;
		};
	}
	host.facts = JSON.parse(functions.facts());
	Error.stackTraceLimit = 30;

	require('globals');
	require('bounds');
	const entries = require('entries');
	return (name, ...values) => {
		const result = entries[name](...values);
		// The host would keep an object until .NET collects its garbage.
		return typeof result === 'string' ? result : undefined;
	};
};
