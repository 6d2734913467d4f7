// 4.7.29 can close a cursor of its log after LMDB has freed the cursor's transaction, and then ends with SIGSEGV. That happens while it gains attributes.
// Here cursors stay open, which costs a few hundred bytes each. LMDB frees those of a write transaction by itself.
const { dlopen } = process;

process.dlopen = (module, file, ...flags) => {
  dlopen(module, file, ...flags);
  if (!file.includes('/@lmdb/')) return;
  module.exports.Cursor = class extends module.exports.Cursor {
    close() {}
  };
};
