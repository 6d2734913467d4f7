// node:stream. The package is Node's own code, without the ways to and from the streams of the web.
const Stream = require('packages/stream');

const { Readable, Writable } = Stream;

Readable.fromWeb = (source, options) => Readable.from(source, { objectMode: false, ...options });
Readable.toWeb = (source) => require('packages/web-streams').ReadableStream.from(source);

Writable.fromWeb = (sink, options) => {
	const writer = sink.getWriter();
	const settle = (promise, done) => void promise.then(() => done(), done);
	return new Writable({
		...options,
		write: (piece, _, done) => settle(writer.write(piece), done),
		final: (done) => settle(writer.close(), done),
		destroy: (error, done) => (error ? settle(writer.abort(error), () => done(error)) : done()),
	});
};

module.exports = Stream;
