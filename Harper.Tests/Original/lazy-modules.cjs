// Each thread of an original loads its prompts and its client for S3 at every start, which takes a sixth of it. Here they are loaded when they are first used.
const Module = require('node:module');

/** Stands for what `get` returns, and calls it only when it is needed. */
const later = get => new Proxy(function () {}, {
  get: (_, name) => get()[name],
  set: (_, name, value) => Reflect.set(get(), name, value),
  construct: (_, values) => Reflect.construct(get(), values),
});

const load = Module._load;
Module._load = function (request, parent, ...rest) {
  const get = () => load.call(this, request, parent, ...rest);
  if (!parent?.filename?.includes('/node_modules/harperdb/')) return get();
  if (request === 'inquirer' || request === 'prompt') return later(get);
  // The original takes classes out of these modules at once.
  return request.startsWith('@aws-sdk/') ? new Proxy({}, { get: (_, name) => later(() => get()[name]) }) : get();
};
