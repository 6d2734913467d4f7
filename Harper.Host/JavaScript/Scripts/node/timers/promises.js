// node:timers/promises.
const timers = require('web/timers');

module.exports = {
	setTimeout: (delay, value, { signal } = {}) => new Promise((resolve, reject) => {
		signal?.throwIfAborted();
		signal?.addEventListener('abort', () => reject(signal.reason));
		timers.setTimeout(resolve, delay, value);
	}),
	setImmediate: (value) => new Promise((resolve) => timers.setImmediate(resolve, value)),
};
