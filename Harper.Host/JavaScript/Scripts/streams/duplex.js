// The streams of node:stream that are both written and read.
const { failure, define } = require('streams/base');
const { Readable } = require('streams/readable');
const { Writable, writableMembers } = require('streams/writable');

const GO_ON = Symbol('goOn');

function Duplex(options) {
	if (!(this instanceof Duplex)) return Reflect.construct(Duplex, [options]);
	Readable.call(this, options);
	Writable.call(this, options);
	Object.assign(this, { allowHalfOpen: options?.allowHalfOpen !== false });
}
define(Duplex, Readable, writableMembers);

function Transform(options) {
	if (!(this instanceof Transform)) return Reflect.construct(Transform, [options]);
	Duplex.call(this, options);
	for (const name of ['transform', 'flush']) if (options?.[name]) this[`_${name}`] = options[name];

	// A class may have a _final of its own, which runs before the flush.
	const own = this['_final'];
	this['_final'] = own ? (done) => own.call(this, (error) => (error ? done(error) : flush(this, done))) : (done) => flush(this, done);
}

function flush(stream, done) {
	const end = (error, last) => {
		if (error) return done(error);
		if (last !== undefined && last !== null) stream.push(last);
		stream.push(null);
		done();
	};
	if (stream._flush) stream._flush(end);
	else end();
}

define(Transform, Duplex, {
	_transform() { throw failure('ERR_METHOD_NOT_IMPLEMENTED', 'The _transform() method is not implemented'); },

	/** The next piece waits while the reader has not taken enough of those before. */
	_write(chunk, encoding, done) {
		this._transform(chunk, encoding, (error, piece) => {
			if (error) return done(error);
			if (piece !== undefined && piece !== null) this.push(piece);
			const state = this._readableState;
			if (this.writableEnded || state.ended || state.reading || state.length < Math.max(state.highWaterMark, 1)) done();
			else this[GO_ON] = done;
		});
	},

	_read() {
		const goOn = this[GO_ON];
		this[GO_ON] = undefined;
		goOn?.();
	},
});

function PassThrough(options) {
	if (!(this instanceof PassThrough)) return Reflect.construct(PassThrough, [options]);
	Transform.call(this, options);
}
define(PassThrough, Transform, { _transform(chunk, _, done) { done(null, chunk); } });

module.exports = { Duplex, Transform, PassThrough };
