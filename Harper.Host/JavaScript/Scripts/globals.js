// The global names of an application. A script is loaded when one of its names is first used.
const scripts = {
	'harper/index': ['tables', 'databases', 'Resource', 'RequestTarget', 'server', 'logger', 'createBlob', 'transaction', 'operation', 'contentTypes'],
	'harper/logger': ['console'],
	'web/timers': ['setTimeout', 'setInterval', 'setImmediate', 'clearTimeout', 'clearInterval', 'clearImmediate', 'queueMicrotask'],
	'web/search-params': ['URLSearchParams'],
	'web/url': ['URL'],
	'web/headers': ['Headers'],
	'web/messages': ['Request', 'Response'],
	'web/fetch': ['fetch'],
	'web/blob': ['Blob'],
	'web/readable-stream': ['ReadableStream', 'WritableStream', 'TransformStream', 'ByteLengthQueuingStrategy', 'CountQueuingStrategy'],
	'web/text-streams': ['TextDecoderStream', 'TextEncoderStream'],
	'web/abort': ['AbortController', 'AbortSignal', 'DOMException'],
	'web/text': ['TextEncoder', 'TextDecoder', 'atob', 'btoa'],
	'web/clone': ['structuredClone'],
	'web/crypto': ['crypto'],
	'node/buffer': ['Buffer'],
	'node/perf_hooks': ['performance'],
};

function lazy(name, make) {
	const set = (value) => Object.defineProperty(globalThis, name, { value, writable: true, configurable: true })[name];
	Object.defineProperty(globalThis, name, { get: () => set(make()), set, configurable: true });
}

for (const [script, names] of Object.entries(scripts)) for (const name of names) lazy(name, () => require(script)[name]);
lazy('process', () => require('node/process'));
globalThis.global = globalThis;

// The memory of WebAssembly lies outside the isolate's bound, and both would continue code outside of any turn.
delete globalThis.WebAssembly;
delete Atomics.waitAsync;
