// The first script of an isolate. It takes the host's functions, loads the other scripts when they are first needed, and returns the way in.
(functions) => {
	'use strict';
	const host = {};
	const loaded = new Map();
	const unfinished = new Set();
	// The host holds each call to the rules by row of the asker that it was last told: see AskerCalls.cs.
	let told;

	function require(name) {
		let module = loaded.get(name);
		if (module) return module.exports;
		const text = functions.script(`${name}.js`);
		if (text === undefined) return undefined;
		loaded.set(name, (module = { exports: {} }));
		unfinished.add(name);
		try {
			functions.evaluate(`/runtime/${name}.js`, `(module, require, host) => { 'use strict'; ${text}\n}`, false)(module, require, host);
		} catch (error) {
			loaded.delete(name);
			throw error;
		} finally {
			unfinished.delete(name);
		}
		return module.exports;
	}

	for (const [name, call] of Object.entries(functions)) {
		host[name] = (...values) => {
			let result;
			try {
				const asker = host.currentAsker?.();
				if (asker !== told) functions.actFor(asker);
				told = asker;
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
		// V8 runs no catch and no finally when it stops a turn.
		if (name === 'stopped') {
			for (const script of unfinished) loaded.delete(script);
			unfinished.clear();
			told = NaN;
		}
		const result = entries[name](...values);
		// The host would keep an object until .NET collects its garbage.
		return typeof result === 'string' ? result : undefined;
	};
};
