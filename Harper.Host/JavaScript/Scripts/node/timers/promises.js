// node:timers/promises.
const { aborted } = require('checks');
const timers = require('web/timers');

function waitFor(start, value, { signal } = {}) {
	return new Promise((resolve, reject) => {
		if (signal?.aborted) throw aborted(signal);
		const abort = () => {
			timers.clearTimeout(timer);
			reject(aborted(signal));
		};
		const timer = start(() => {
			signal?.removeEventListener('abort', abort);
			resolve(value);
		});
		signal?.addEventListener('abort', abort);
	});
}

module.exports = {
	setTimeout: (delay, value, options) => waitFor((end) => timers.setTimeout(end, delay), value, options),
	setImmediate: (value, options) => waitFor(timers.setImmediate, value, options),
};
