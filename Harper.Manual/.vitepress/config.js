import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { slug } from 'github-slugger';

// The sidebar is the table of contents: a group for each heading, and an entry for the link with which a row or an item begins.
const sidebar = readFileSync(new URL('../../docs/README.md', import.meta.url), 'utf8').split(/^## /m).slice(1).map((section, index) => ({
  text: section.split('\n')[0],
  collapsed: index > 0,
  items: [...section.matchAll(/^(?:\||\d+\.) \[(.+?)\]\((.+?)\.md\)/gm)].map(([, text, page]) => ({ text, link: posix.join('/docs', page) })),
}));

/**
 * Gives each cell the name of its column, which a phone shows in place of the table's head.
 * @param {{ tokens: import('markdown-it').Token[] }} page
 */
function nameColumns({ tokens }) {
  /** @type {string[]} */
  const names = [];
  let column = 0;
  tokens.forEach((token, index) => {
    if (token.type === 'tr_open') column = 0;
    if (token.type === 'th_open') names[column] = tokens[index + 1].children.map((part) => part.content).join('');
    if (token.type === 'td_open' && names[column]) token.attrSet('data-column', names[column]);
    if (token.type === 'th_close' || token.type === 'td_close') column++;
  });
}

export default {
  title: 'Harper for .NET',
  description: 'The manual of a distributed database in which every node takes writes',
  srcDir: 'obj/pages',
  outDir: 'bin',
  cacheDir: 'obj/cache',
  // The pages name addresses of the reader's own nodes.
  ignoreDeadLinks: 'localhostLinks',
  // The largest file is the index of the search, which is fetched only when somebody searches.
  vite: { build: { chunkSizeWarningLimit: 2000 } },
  markdown: {
    // The pages are plain Markdown: angle brackets and braces are text, and anchors are those of GitHub.
    html: false,
    attrs: { disable: true },
    anchor: { slugify: slug },
    config(markdown) {
      markdown.core.ruler.push('name-columns', nameColumns);
      const code = markdown.renderer.rules.code_inline;
      // A long key or metric may wrap after a dot or an underscore.
      markdown.renderer.rules.code_inline = (...token) => code(...token).replace('<code', '<code v-pre').replace(/(?<=[\w.]{10}[._])(?=\w)/g, '<wbr>');
    },
  },
  themeConfig: {
    nav: [{ text: 'Contents', link: '/docs/' }],
    sidebar,
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, miniSearch: { searchOptions: { prefix: (word) => word.length > 2 } } } },
  },
};
