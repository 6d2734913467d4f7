// Makes bundle/ from the pinned packages, or with --check says where it differs. It is committed, so that the .NET SDK alone builds a node.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { build } from 'esbuild';

/** Each is a file of the bundle, which an isolate loads as `packages/NAME` when it first needs it. */
const ENTRIES = {
  'domains': "module.exports = require('./node_modules/tr46');",
  'stream': "module.exports = require('readable-stream/lib/stream.js');",
  'typescript': "export { transform } from 'sucrase';",
  'url': "module.exports = require('./node_modules/whatwg-url/lib/url-state-machine.js');",
  'web-streams': "export * from 'web-streams-polyfill';",
};

/** The modules that an isolate has itself. */
const OWN = {
  'abort-controller': 'web/abort', 'buffer': 'node/buffer', 'events': 'node/events', 'process/': 'node/process', 'string_decoder/': 'node/string_decoder',
  'tr46': 'web/domains', '@exodus/bytes/whatwg.js': 'web/query-escapes', '@exodus/bytes/encoding.js': 'web/query-escapes',
};

const ownModules = {
  name: 'own modules',
  setup(bundler) {
    bundler.onResolve({ filter: /^[^.]/ }, ({ path }) => OWN[path] && { path: OWN[path], external: true });
  },
};

const [files, libraries] = [new Map(), new Set()];
for (const [name, contents] of Object.entries(ENTRIES)) {
  const { outputFiles, metafile } = await build({
    stdin: { contents, resolveDir: '.' }, plugins: [ownModules], outfile: 'out.js', format: 'cjs', platform: 'browser', legalComments: 'none', lineLimit: 400,
    banner: { js: '/* Made by build.js. notices.txt has the licences of the libraries in here. */' },
    bundle: true, minifyWhitespace: true, minifySyntax: true, metafile: true, write: false,
  });
  files.set(`${name}.js`, outputFiles[0].contents);
  for (const path of Object.keys(metafile.outputs['out.js'].inputs)) libraries.add(path.match(/^.*node_modules\/(?:@[^/]+\/)?[^/]+/)?.[0]);
}

function notice(folder) {
  const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`));
  const text = readFileSync(`${folder}/${readdirSync(folder).find(file => /^licen[cs]e/i.test(file))}`, 'utf8');
  return `==== ${name} ${version} (${license}) ====\n\n${text.trim()}\n`;
}

const notices = [...libraries].filter(Boolean).sort().map(notice);
files.set('notices.txt', Buffer.from(['The modules that the node gives applications in JavaScript hold these works of others.\n', ...notices].join('\n')));

if (process.argv.includes('--check')) {
  const isCurrent = name => files.has(name) && existsSync(`bundle/${name}`) && readFileSync(`bundle/${name}`).equals(files.get(name));
  const stale = [...new Set([...files.keys(), ...readdirSync('bundle')])].filter(name => !isCurrent(name));
  if (stale.length > 0) throw new Error(`The bundle differs from the packages in ${stale.join(', ')}: run Harper.Host/JavaScript/Packages/run.sh`);
} else {
  rmSync('bundle', { recursive: true, force: true });
  mkdirSync('bundle');
  for (const [name, content] of files) writeFileSync(`bundle/${name}`, content);
}
