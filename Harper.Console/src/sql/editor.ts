// CodeMirror. Only the page of SQL loads this file.
import { acceptCompletion, autocompletion, closeBrackets, closeBracketsKeymap, closeCompletion, type CompletionSource } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { keywordCompletionSource, schemaCompletionSource, SQLDialect } from '@codemirror/lang-sql';
import { bracketMatching, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorView, keymap, lineNumbers, placeholder } from '@codemirror/view';
import { tags } from '@lezer/highlight';

/** A table with its columns, and how each name is written in a statement. */
export interface KnownTable { database: string; table: string; columns: { name: string; written: string; type: string }[] }

interface Options {
  text: string;
  keywords: string;
  functions: string;
  tables(): KnownTable[];
  onInput(text: string): void;
  onRun(): void;
}

const colours = HighlightStyle.define([
  { tag: [tags.keyword, tags.typeName], color: 'var(--accent)', fontWeight: '600' },
  { tag: tags.standard(tags.name), color: 'light-dark(#0a6c8a, #6fd3ee)' },
  { tag: tags.string, color: 'light-dark(#08704c, #62dfb0)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'light-dark(#855000, #f6c767)' },
  { tag: tags.comment, color: 'var(--muted)' },
]);

const mono = "'JetBrains Mono', ui-monospace, monospace";
const theme = EditorView.theme({
  '&': { fontSize: 'var(--type, 0.84rem)' },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-2px', borderRadius: '11px 11px 0 0' },
  '.cm-scroller': { minHeight: '168px', maxHeight: '45dvh', fontFamily: mono, fontVariantLigatures: 'none', lineHeight: '1.65' },
  '.cm-content': { padding: '14px 12px 14px 0', caretColor: 'var(--text)' },
  '.cm-gutters': { padding: '0 6px 0 10px', border: '0', background: 'none', color: 'var(--muted)' },
  '.cm-placeholder': { color: 'var(--muted)' },
  '&.cm-focused .cm-matchingBracket': { background: 'var(--accent-wash)' },
  '.cm-tooltip': { padding: '4px', border: '1px solid var(--outline)', borderRadius: '10px', background: 'var(--surface)', boxShadow: 'var(--float)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { maxHeight: '18em', fontFamily: mono, scrollbarWidth: 'thin' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { display: 'flex', gap: '24px', padding: '4px 10px', borderRadius: '6px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': { background: 'var(--accent-wash)', color: 'var(--accent)' },
  '.cm-completionMatchedText': { fontWeight: '700', textDecoration: 'none' },
  '.cm-completionDetail': { marginLeft: 'auto', color: 'var(--muted)', fontStyle: 'normal' },
});

/** A browser that types over coloured text copies the colours into style attributes, which the content security policy refuses. */
const typesOverSelections = EditorView.domEventHandlers({
  beforeinput(event, view) {
    if (event.inputType !== 'insertText' || event.data === null || view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(event.data), { userEvent: 'input.type', scrollIntoView: true });
    return true;
  },
});

/** The editor lives in a shadow root, where its styles are constructed sheets, which the content security policy allows. */
export function createEditor(host: HTMLElement, options: Options) {
  const dialect = SQLDialect.define({ keywords: options.keywords, builtin: options.functions, identifierQuotes: '`', backslashEscapes: true });
  let known: { tables: KnownTable[]; source: CompletionSource } | undefined;

  const ofSchema: CompletionSource = context => {
    const tables = options.tables();
    if (known?.tables !== tables) {
      const schema: Record<string, Record<string, string[]>> = Object.create(null);
      for (const { database, table, columns } of tables) (schema[database] ??= Object.create(null))[table] = columns.map(({ name }) => name);
      known = { tables, source: schemaCompletionSource({ dialect, schema, defaultSchema: 'data' in schema ? 'data' : undefined }) };
    }
    return known.source(context);
  };

  // The library offers columns only behind a table's name and a dot.
  const ofNamedTables: CompletionSource = context => {
    const word = context.matchBefore(/[\w.]*/)!;
    if (word.text.includes('.') || (word.text === '' && !context.explicit) || context.tokenBefore(['String', 'LineComment', 'BlockComment'])) return null;
    const text = context.state.doc.toString();
    const words = new Set(text.split(/\W+/));
    const columns = options.tables().filter(({ table }) => words.has(table) || text.includes(`\`${table}\``)).flatMap(({ columns }) => columns);
    return { from: word.from, validFor: /^\w*$/, options: columns.map(({ name, written, type }) => ({ label: name, apply: written, detail: type, boost: 1 })) };
  };

  const root = host.attachShadow({ mode: 'open' });
  const view = new EditorView({
    root, parent: root, doc: options.text, selection: { anchor: options.text.length },
    extensions: [
      keymap.of([
        { key: 'Mod-Enter', run: view => { closeCompletion(view); options.onRun(); return true; } },
        // Without a completion to take, Tab leaves the editor.
        { key: 'Tab', run: acceptCompletion },
        ...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap,
      ]),
      dialect.language, syntaxHighlighting(colours), theme, history(), lineNumbers(), bracketMatching(), closeBrackets(), EditorView.lineWrapping,
      autocompletion({ override: [ofNamedTables, ofSchema, keywordCompletionSource(dialect, true)], icons: false }),
      typesOverSelections, placeholder('SELECT * FROM database.table LIMIT 100'),
      EditorView.contentAttributes.of({ 'aria-label': 'Statement', tabindex: '0' }),
      EditorView.updateListener.of(update => update.docChanged && options.onInput(update.state.doc.toString())),
    ],
  });

  return {
    destroy: () => view.destroy(),
    focus: () => view.focus(),
    write(text: string) {
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text }, selection: { anchor: text.length } });
      view.focus();
    },
    /** Selects the word at which the node found a mistake. */
    mark(line: number, column: number) {
      const { from, to } = view.state.doc.line(Math.max(1, Math.min(line, view.state.doc.lines)));
      const at = Math.max(from, Math.min(to, from + column - 1));
      view.dispatch({ selection: view.state.wordAt(at) ?? { anchor: at }, scrollIntoView: true });
      view.focus();
    },
  };
}

export type Editor = ReturnType<typeof createEditor>;
