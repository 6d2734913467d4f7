// TextDecoderStream and TextEncoderStream.
const { TransformStream } = require('packages/web-streams');
const { TextEncoder, TextDecoder } = require('web/text');

const passOn = (piece, to) => void (piece.length > 0 && to.enqueue(piece));

class TextDecoderStream extends TransformStream {
	constructor(label, options) {
		const decoder = new TextDecoder(label, options);
		super({ transform: (bytes, to) => passOn(decoder.decode(bytes, { stream: true }), to), flush: (to) => passOn(decoder.decode(), to) });
	}
}

class TextEncoderStream extends TransformStream {
	constructor() {
		const encoder = new TextEncoder();
		let half = '';
		super({
			transform(piece, to) {
				const text = half + piece;
				half = /[\ud800-\udbff]$/.exec(text)?.[0] ?? '';
				passOn(encoder.encode(text.slice(0, text.length - half.length)), to);
			},
			flush: (to) => passOn(encoder.encode(half), to),
		});
	}
}

module.exports = { TextDecoderStream, TextEncoderStream };
