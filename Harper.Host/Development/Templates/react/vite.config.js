import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import react from '@vitejs/plugin-react';
import { defineConfig } from 'vite';

export default defineConfig({
  base: './',
  plugins: [react(), offlineFiles()],
  // With one script, a tab that is still open after a deployment needs no file of its old build.
  build: { rolldownOptions: { output: { codeSplitting: false } } },
  // The paths of tables and classes start with a capital.
  server: { proxy: { '^/([A-Z]|\\.well-known/)': { target: process.env.HARPER_URL ?? 'http://127.0.0.1:9926' } } },
});

/**
 * Writes offline-files.js, which tells public/worker.js what to store.
 * @returns {import('vite').Plugin}
 */
function offlineFiles() {
  return {
    name: 'offline-files',
    writeBundle({ dir }, bundle) {
      const paths = readdirSync(dir, { recursive: true }).filter((path) => statSync(join(dir, path)).isFile()).sort();
      const hash = createHash('sha256');
      for (const path of paths) hash.update(path).update(readFileSync(join(dir, path)));

      // Nodes do not serve hidden files.
      const skipped = /^(index\.html|worker\.js|offline-files\.js)$|\.map$|(^|\/)\./;
      const offline = {
        files: paths.map((path) => path.replaceAll(sep, '/')).filter((path) => !skipped.test(path)),
        marker: Object.values(bundle).find((file) => file.isEntry).fileName,
        version: hash.digest('hex'),
      };
      writeFileSync(join(dir, 'offline-files.js'), `self.offline = ${JSON.stringify(offline, null, 2)};\n`);
    },
  };
}
