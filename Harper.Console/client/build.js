// Makes the package from src/, or with --check says where they differ. It is committed among the templates, so that every node can hand it out.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { build } from 'esbuild';

const [made, committed] = [mkdtempSync(`${tmpdir()}/harper-client-`), '../Harper.Host/Development/Templates/bundle'];
process.on('exit', () => rmSync(made, { recursive: true }));

execFileSync('tsc', ['-p', 'client', '--outDir', made], { stdio: 'inherit' });
// No public type leads to these.
for (const name of ['attempts', 'content', 'copies', 'draft', 'events', 'files', 'json', 'query', 'session', 'turns']) rmSync(`${made}/${name}.d.ts`);
for (const name of readdirSync(`${made}/offline`)) if (name !== 'types.d.ts') rmSync(`${made}/offline/${name}`);

// Only a client with the option `offline` loads that file.
const apart = {
  name: 'apart',
  setup: plugin => plugin.onResolve({ filter: /^\.\/offline\/index\.js$/ }, () => ({ path: './offline.js', external: true })),
};
await build({
  entryPoints: { index: 'client/src/index.ts', provider: 'client/src/provider.ts', offline: 'client/src/offline/index.ts' }, plugins: [apart],
  banner: { js: '/* The client of Harper for .NET. LICENSE has its licence, and that of the library in provider.js. */' },
  outdir: made, format: 'esm', target: 'es2022', legalComments: 'none', lineLimit: 400, bundle: true, minify: true,
});
cpSync('client/package.json', `${made}/package.json`);
writeFileSync(`${made}/LICENSE`,
  `${readFileSync('../LICENSE')}\n==== provider.js holds oauth4webapi ====\n\n${readFileSync('node_modules/oauth4webapi/LICENSE.md')}`);

if (process.argv.includes('--check')) {
  try {
    execFileSync('diff', ['-rq', made, committed], { stdio: 'inherit' });
  } catch {
    throw new Error('The client differs from its sources: run Harper.Console/run.sh build');
  }
} else {
  rmSync(committed, { recursive: true, force: true });
  cpSync(made, committed, { recursive: true });
}
