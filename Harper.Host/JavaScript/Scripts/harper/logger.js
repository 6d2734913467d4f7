// logger and console write to the node's log. The numbers are the levels of Microsoft.Extensions.Logging.
function writers(levels, prefix = '') {
	const writer = (level) => (...values) => {
		if (level >= host.facts.logLevel) host.log(level, prefix + require('node/util')[Symbol.for('harper.logLine')](values));
	};
	return Object.fromEntries(Object.entries(levels).map(([name, level]) => [name, writer(level)]));
}

function withTag(tag) {
	return { ...writers({ trace: 0, debug: 1, info: 2, warn: 3, notify: 3, error: 4, fatal: 5 }, tag && `[${tag}] `), withTag, loggerWithTag: withTag };
}

const console = writers({ trace: 0, debug: 1, log: 2, info: 2, dir: 2, table: 2, warn: 3, error: 4 });
const began = new Map();
console.time = (label = 'default') => void began.set(label, host.now());
console.timeEnd = (label = 'default') => {
	console.log(`${label}: ${(host.now() - began.get(label)).toFixed(3)}ms`);
	began.delete(label);
};
console.assert = (holds, ...values) => void (holds || console.warn('Assertion failed', ...values));

module.exports = { logger: withTag(), console };
