// `process`. It has the variables of the application's .env files, and nothing of the node's own process.
const EventEmitter = require('node/events');

const nanoseconds = () => Math.round(host.now() * 1e6);

function hrtime([seconds, rest] = [0, 0]) {
	const passed = nanoseconds() - seconds * 1e9 - rest;
	return [Math.floor(passed / 1e9), passed % 1e9];
}
hrtime.bigint = () => BigInt(nanoseconds());

module.exports = Object.assign(new EventEmitter(), {
	env: host.facts.env,
	argv: [],
	version: '',
	versions: {},
	hrtime,
	cwd: () => '/app',
	uptime: () => host.now() / 1000,
	nextTick: (callback, ...values) => queueMicrotask(() => callback(...values)),
	emitWarning: (warning) => console.warn(warning),
	exit: require('harper/errors').absent('process.exit'),
});
