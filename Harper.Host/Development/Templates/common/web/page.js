// Shows a table, and follows its changes as server-sent events.
const TABLE = '/TABLE_NAME/';
const KEY = 'KEY_NAME';
const SHOWN = 100;

const find = (selector) => document.querySelector(selector);
const records = new Map();
const fields = new Set('FORM_FIELDS'.split(' ').filter(Boolean));
let credentials = {};
let drawing;

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

const ask = (path, options) => fetch(path, { ...options, credentials: 'omit', headers: { ...credentials, ...options?.headers } });

async function write(method, path, record) {
  const answer = await ask(path, { method, body: JSON.stringify(record), headers: { 'content-type': 'application/json' } }).catch(() => undefined);
  find('#problem').textContent = answer?.ok ? '' : ((await answer?.text()) ?? 'The node does not answer');
  return answer?.ok;
}

async function draw() {
  drawing = undefined;
  for (const record of records.values()) for (const name in record) if (name !== KEY && !name.startsWith('__')) fields.add(name);
  for (const name of fields) {
    if (!find('#add').elements.namedItem(`field ${name}`)) find('#add button').before(element('label', {}, name, element('input', { name: `field ${name}` })));
  }
  const names = [KEY, ...fields];
  const cell = (value) => element('td', {}, typeof value === 'object' && value ? JSON.stringify(value) : (value ?? ''));
  const remover = (id) => element('td', {}, element('button', { onclick: () => write('DELETE', TABLE + encodeURIComponent(id)) }, 'Delete'));
  find('thead').replaceChildren(element('tr', {}, ...names.map((name) => element('th', {}, name)), element('td')));
  const latest = [...records].slice(-SHOWN).reverse();
  find('tbody').replaceChildren(...latest.map(([id, record]) => element('tr', {}, ...names.map((name) => cell(record[name])), remover(id))));

  // The application's own code answers this path.
  const summary = await ask('/Summary');
  find('#summary').textContent = summary.ok ? (await summary.json()).message : '';
}

function apply({ type, id, value }) {
  if (type === 'reset') records.clear();
  if (type === 'put' || type === 'delete') records.delete(id);
  if (type === 'put') records.set(id, value);
  drawing ??= setTimeout(draw, 100);
}

// EventSource cannot send a password, so the events are read from fetch. First come the records that are there, then each change.
async function follow() {
  try {
    const answer = await ask(TABLE, { headers: { accept: 'text/event-stream' } });
    find('#sign-in').hidden = answer.status !== 401;
    find('main').hidden = !answer.ok;
    if (answer.status === 401) {
      find('#state').textContent = credentials.authorization ? 'That user and password were refused' : 'Sign in as a user of the node';
      return;
    }
    if (!answer.ok) throw new Error(await answer.text());
    find('#state').textContent = 'Live';
    apply({ type: 'reset' });
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = '', piece; !(piece = await reader.read()).done;) {
      const lines = (rest + piece.value).split('\n');
      rest = lines.pop();
      for (const line of lines) if (line.startsWith('data:')) apply(JSON.parse(line.slice('data:'.length)));
    }
    find('#state').textContent = 'Connecting again';
  } catch (error) {
    find('#state').textContent = `Connecting again: ${error.message}`;
  }
  setTimeout(follow, 1000);
}

find('#sign-in').onsubmit = (event) => {
  event.preventDefault();
  const { user, password } = event.target.elements;
  credentials = { authorization: `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user.value}:${password.value}`)))}` };
  follow();
};

find('#add').onsubmit = async (event) => {
  event.preventDefault();
  const holdsNumbers = (name) => [...records.values()].some((record) => typeof record[name] === 'number');
  const entries = [...new FormData(event.target)].filter(([, text]) => text !== '').map(([field, text]) => [field.slice('field '.length), text]);
  const record = Object.fromEntries(entries.map(([name, text]) => [name, holdsNumbers(name) && !Number.isNaN(Number(text)) ? Number(text) : text]));
  if (await write('POST', TABLE, record)) event.target.reset();
};

follow();
