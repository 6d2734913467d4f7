// Copies the README and all that its links lead to into obj/pages, from which VitePress builds. The pages in the repository need nothing for the site.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const pages = fileURLToPath(new URL('obj/pages', import.meta.url));
// Code comes first, so that what looks like a link or a comment in it stays as it is.
const parts = /^ *(`{3,})[^]*?^ *\1$|`[^`\n]+`|(?<comment><!--[^]*?-->)|\]\((?![a-z]+:)(?<path>[^)#\s]+)/gm;
const isPicture = (file) => ['.png', '.svg'].includes(extname(file));

/** A README is the first page of its folder, and a folder or any other file that is no picture gets a page that shows it. */
function placeOf(file) {
  if (isPicture(file)) return file;
  return extname(file) === '.md' ? file.replace(/README\.md$/, 'index.md') : `${file.replaceAll('.', '-')}.md`;
}

const files = new Set(['README.md']);

function markdownOf(file) {
  const source = join(root, file);
  if (extname(file) === '.md') return readFileSync(source, 'utf8');
  const lines = statSync(source).isDirectory()
    ? readdirSync(source).map((name) => `- [${name}](${basename(file)}/${name})`)
    : ['````', readFileSync(source, 'utf8'), '````'];
  return ['---', 'search: false', '---', `# ${file}`, '', ...lines, ''].join('\n');
}

function pageOf(file) {
  return markdownOf(file).replace(parts, (part, ...rest) => {
    const { comment, path } = rest.at(-1);
    if (!path) return comment ? '' : part;
    const target = join(dirname(file), path).replace(/\/$/, '');
    if (!existsSync(join(root, target))) throw new Error(`${file} links to ${path}, which does not exist.`);
    files.add(target);
    return `](./${relative(dirname(file), placeOf(target))}`;
  });
}

rmSync(pages, { recursive: true, force: true });
for (const file of files) {
  const place = join(pages, placeOf(file));
  mkdirSync(dirname(place), { recursive: true });
  if (isPicture(file)) cpSync(join(root, file), place);
  else writeFileSync(place, pageOf(file));
}
