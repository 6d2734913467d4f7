// Each thread of an original compiles the same two thousand modules at every start. V8 can keep what it compiled, but Node.js 20 has no switch for that.
const fs = require('node:fs');
const Module = require('node:module');
const path = require('node:path');
const v8 = require('node:v8');
const vm = require('node:vm');
const { threadId } = require('node:worker_threads');

const installed = path.join(process.env.ORIGINAL_INSTALLATION, 'node_modules');
const folder = path.join(process.env.ORIGINAL_INSTALLATION, `code-${v8.cachedDataVersionTag()}`);
fs.mkdirSync(folder, { recursive: true });

// The file appears whole or not at all, because other originals read it meanwhile and specs kill this one.
function keep(script, file) {
  const unfinished = `${file}.${process.pid}.${threadId}`;
  fs.writeFileSync(unfinished, script.createCachedData());
  fs.renameSync(unfinished, file);
}

const compile = Module.prototype._compile;
Module.prototype._compile = function (source, filename, format) {
  // A script cannot import, so Node.js compiles such modules itself.
  if (!filename.startsWith(installed) || format === 'module' || /\bimport\s*\(/.test(source)) return compile.call(this, source, filename, format);
  const file = path.join(folder, filename.slice(installed.length).replaceAll(path.sep, '+'));
  const cachedData = fs.existsSync(file) ? fs.readFileSync(file) : undefined;
  let script;
  try {
    script = new vm.Script(Module.wrap(source), { filename, cachedData });
  } catch {
    // Node.js understands more than a script may hold, such as exports, and reports what is really wrong.
    return compile.call(this, source, filename, format);
  }
  this.compiled = script.runInThisContext();
  const result = compile.call(this, 'return module.compiled.apply(this, arguments)', filename, format);
  if (!cachedData) keep(script, file);
  return result;
};
