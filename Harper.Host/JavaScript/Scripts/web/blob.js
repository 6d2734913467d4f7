// Blob and createBlob. The content of a blob is bytes, a promise for them while a stream is read, or a function that reads them from the store.
const { bytesOf, joinBytes } = require('web/text');

const contents = new WeakMap();
let unread = 0;

class Blob {
	constructor(parts = [], { type = '' } = {}) {
		const content = joinBytes(Array.from(parts, (part) => (part instanceof Blob ? contentOf(part) : bytesOf(part))));
		contents.set(this, content);
		this.size = content.length;
		this.type = type ?? '';
	}

	async bytes() {
		await contents.get(this);
		return require('node/buffer').Buffer.from(contentOf(this));
	}

	get [Symbol.toStringTag]() { return 'Blob'; }
	async arrayBuffer() { return (await this.bytes()).buffer; }
	async text() { return host.fromUtf8(await this.bytes()); }
	async save() { await contents.get(this); }
	slice(start, end, type) { return new Blob([contentOf(this).subarray(start, end)], { type }); }
	stream() { return require('web/readable-stream').ReadableStream.from([this.bytes()]); }
}

function contentOf(blob) {
	const content = contents.get(blob);
	if (content instanceof Promise) throw new TypeError('The stream of a blob is not read yet: await blob.save() first');
	return typeof content === 'function' ? content() : content;
}

function storedBlob(type, size, read) {
	const blob = Object.assign(new Blob([], { type }), { size });
	contents.set(blob, read);
	return blob;
}

/** The bytes of a text, of a blob, or of the pieces of a stream. */
function readAll(source) {
	if (source instanceof Blob) return source.bytes();
	if (typeof source === 'string' || source instanceof ArrayBuffer || ArrayBuffer.isView(source)) return bytesOf(source);
	if (!source?.[Symbol.asyncIterator] && !source?.[Symbol.iterator]) throw new TypeError('Content must be a text, bytes, a blob or a stream');
	if (Array.isArray(source) && typeof source[0] === 'number') throw new TypeError('A list of numbers is no content: give Buffer.from(list)');
	// A stream may fill the same buffer again for its next piece.
	return Array.fromAsync(source, (piece) => (piece instanceof Blob ? piece.bytes() : bytesOf(piece).slice())).then(joinBytes);
}

function createBlob(source, options) {
	const content = readAll(source);
	if (!(content instanceof Promise)) return new Blob([content], options);
	unread++;
	const blob = storedBlob(options?.type ?? source.type, undefined, content.then((bytes) => {
		contents.set(blob, bytes);
		blob.size = bytes.length;
	}).finally(() => unread--));
	return blob;
}

/** A promise for the streams of a record's blobs; nothing if all are read. */
function unreadBlobs(record) {
	const reading = unread > 0 && record ? Object.values(record).map((value) => contents.get(value)).filter((content) => content instanceof Promise) : undefined;
	return reading?.length > 0 ? Promise.all(reading) : undefined;
}

module.exports = { Blob, createBlob, contentOf, storedBlob, readAll, unreadBlobs };
