// Makes bundle/ from src/, or with --check says where they differ. The bundle is committed, so that the .NET SDK alone builds a node with its console.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { build } from 'esbuild';

const { outputFiles, metafile } = await build({
  entryPoints: [{ in: 'src/main.tsx', out: 'console' }, { in: 'src/styles/all.css', out: 'console' }, { in: 'src/index.html', out: 'index' }, { in: 'src/icon.svg', out: 'icon' }],
  loader: { '.woff2': 'file', '.html': 'copy', '.svg': 'copy' },
  // The editor of SQL is a file of its own, which only its page loads.
  splitting: true, chunkNames: '[name]',
  banner: { js: '/* Made from Harper.Console/src. notices.txt has the licences of the libraries in here. */' },
  outdir: 'bundle', assetNames: '[name]', format: 'esm', legalComments: 'none', lineLimit: 400, bundle: true, minify: true, metafile: true, write: false,
});

function notice(folder) {
  const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`));
  return `==== ${name} ${version} (${license}) ====\n\n${readFileSync([`${folder}/LICENSE`, `${folder}/LICENSE.md`].find(existsSync), 'utf8').trim()}\n`;
}

const libraries = new Set(Object.keys(metafile.inputs).flatMap(path => path.match(/^node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []));
const files = new Map(outputFiles.map(file => [basename(file.path), file.contents]));
files.set('notices.txt', Buffer.from(['The console holds these works of others.\n', ...[...libraries].sort().map(notice)].join('\n')));

// "New application" writes the page of `harper new --table`, and fetches its files only then.
const templates = '../Harper.Host/Development/Templates';
const page = [
  ...['common/web', 'table/web'].flatMap(folder => readdirSync(`${templates}/${folder}`).sort().map(name => [`web/${name}`, `${folder}/${name}`])),
  ...['index.js', 'provider.js', 'offline.js', 'LICENSE'].map(name => [`web/harper/${name}`, `bundle/${name}`]),
];
files.set('page.json', Buffer.from(JSON.stringify(page.map(([path, source]) => [path, readFileSync(`${templates}/${source}`, 'utf8')]), null, 1)));

if (process.argv.includes('--check')) {
  const isCurrent = name => files.has(name) && existsSync(`bundle/${name}`) && readFileSync(`bundle/${name}`).equals(files.get(name));
  const stale = [...new Set([...files.keys(), ...readdirSync('bundle')])].filter(name => !isCurrent(name));
  if (stale.length > 0) throw new Error(`The bundle differs from the sources in ${stale.join(', ')}: run Harper.Console/run.sh build`);
} else {
  rmSync('bundle', { recursive: true, force: true });
  mkdirSync('bundle');
  for (const [name, content] of files) writeFileSync(`bundle/${name}`, content);
}
