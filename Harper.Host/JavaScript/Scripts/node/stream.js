// node:stream.
const check = require('checks');
const { Stream, finished } = require('streams/base');
const { Duplex, Transform, PassThrough } = require('streams/duplex');
const { Readable } = require('streams/readable');
const { Writable } = require('streams/writable');

const isStream = (step) => typeof step?.on === 'function';
const ended = (stream, options) => new Promise((resolve, reject) => finished(stream, options, (error) => (error ? reject(error) : resolve(undefined))));

/** Joins streams, iterables and functions. The first failure destroys all streams. */
async function join(...values) {
	const last = values.at(-1);
	const { signal, end = true } = Object.getPrototypeOf(last) === Object.prototype && !isStream(last) ? values.pop() : { signal: undefined };
	const steps = values.length === 1 && Array.isArray(values[0]) ? values[0] : values;
	if (steps.length < 2) throw check.failure(TypeError, 'ERR_MISSING_ARGS', 'The "streams" argument must be specified');
	const [streams, waits, stopped] = [steps.filter(isStream), [], Promise.withResolvers()];
	const abort = () => stopped.reject(check.aborted(signal));
	try {
		let source;
		for (const [at, given] of steps.entries()) {
			const isLast = at === steps.length - 1;
			const step = at > 0 && given?.getWriter ? fromWeb(given) : given;
			if (at > 0 && isStream(step)) {
				if (!isStream(source)) streams.push((source = Readable.from(source)));
				waits.push(ended(source, { writable: false }));
				source.pipe(step, { end: end || !isLast });
				if (end || !isLast) waits.push(ended(step, { readable: false }));
				else step.on('error', stopped.reject);
			} else if (isStream(step)) step.on('error', stopped.reject);
			if (typeof step === 'function') source = at === 0 ? step({ signal }) : step(source, { signal });
			else source = at > 0 && step.readable?.getReader ? source.pipeThrough(step) : step;
		}
		if (typeof steps.at(-1) === 'function' && source?.[Symbol.asyncIterator]) source = Readable.from(source).forEach(() => {});
		if (signal?.aborted) abort();
		signal?.addEventListener('abort', abort);
		return (await Promise.race([Promise.all([isStream(source) ? undefined : source, ...waits]), stopped.promise]))[0];
	} catch (error) {
		for (const wait of [...waits, stopped.promise]) wait.catch(() => {});
		for (const stream of streams) stream.on('error', () => {}).destroy?.(error);
		throw error;
	} finally {
		signal?.removeEventListener('abort', abort);
	}
}

function pipeline(...steps) {
	const callback = check.typed(steps.pop(), 'callback', 'function');
	join(...steps).then((value) => callback(undefined, value), callback);
	return steps.flat().at(-1);
}

function fromWeb(sink) {
	const writer = sink.getWriter();
	const settle = (promise, done) => void promise.then(() => done(), done);
	return Writable({
		objectMode: true,
		write: (piece, _, done) => settle(writer.write(piece), done),
		final: (done) => settle(writer.close(), done),
		destroy: (error, done) => void (error ? writer.abort(error) : Promise.resolve()).finally(() => done(error)),
	});
}

Object.assign(Readable, {
	fromWeb: (source, options) => Readable.from(source, { objectMode: false, ...options }),
	toWeb: (source) => require('web/readable-stream').ReadableStream.from(source),
});
Object.assign(Writable, { fromWeb });

const custom = Symbol.for('nodejs.util.promisify.custom');
module.exports = Object.assign(Stream, {
	Stream, Readable, Writable, Duplex, Transform, PassThrough,
	pipeline: Object.assign(pipeline, { [custom]: join }),
	finished: Object.assign(finished, { [custom]: ended }),
	promises: { pipeline: join, finished: ended },
});
