// Shows a table, and follows its changes.
import { connect } from './harper/index.js';
import { ProviderLogin } from './harper/provider.js';

const TABLE = 'TABLE_NAME';
const KEY = 'KEY_NAME';
const SHOWN = 100;

const find = (selector) => document.querySelector(selector);
const say = (text) => { find('#state').textContent = text; };
const fields = new Set('FORM_FIELDS'.split(' ').filter(Boolean));
const arrivals = new WeakMap();
let harper, user, login, drawing;
let records = [];

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

async function report(writing) {
  find('#problem').textContent = await writing.then(() => '', (error) => error.message);
}

async function draw() {
  drawing = undefined;
  for (const record of records) for (const name in record) if (name !== KEY && !name.startsWith('__')) fields.add(name);
  for (const name of fields) {
    if (find('#add').elements.namedItem(`field ${name}`)) continue;
    // A rule such as "owner = $user" takes only records with this name.
    find('#add button').before(element('label', {}, name, element('input', { name: `field ${name}`, defaultValue: (name === 'owner' && user) || '' })));
  }
  const names = [KEY, ...fields];
  const textOf = (value) => JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? String(part) : part));
  const cell = (value) => element('td', {}, typeof value === 'object' && value ? textOf(value) : (value ?? ''));
  const remover = (key) => element('td', {}, element('button', { onclick: () => report(harper.table(TABLE).delete(key)) }, 'Delete'));
  const latest = records.toSorted((one, other) => arrivals.get(other) - arrivals.get(one)).slice(0, SHOWN);
  find('thead').replaceChildren(element('tr', {}, ...names.map((name) => element('th', {}, name)), element('td')));
  find('tbody').replaceChildren(...latest.map((record) => element('tr', {}, ...names.map((name) => cell(record[name])), remover(record[KEY]))));

  // The application's own code answers this path.
  find('#summary').textContent = await harper.call('GET', '/Summary').then((summary) => summary.message).catch(() => '');
}

// A record that has not changed is the same object as before.
function show(result) {
  records = result;
  for (const record of records) if (!arrivals.has(record)) arrivals.set(record, Date.now());
  find('main').hidden = false;
  say('Live');
  drawing ??= setTimeout(draw, 100);
}

function follow(auth, name) {
  harper?.close();
  [harper, user] = [connect({ auth }), name];
  for (const box of document.querySelectorAll('#add label')) box.remove();
  find('#person span').textContent = user ?? '';
  find('#person').hidden = !user;
  find('#sign-in').hidden = find('#provider').hidden = true;
  harper.table(TABLE).live({}, show, {
    onStale: (isStale) => say(isStale ? 'Connecting again' : 'Live'),
    onError(error) {
      find('main').hidden = true;
      find(login ? '#provider' : '#sign-in').hidden = false;
      say(error.status === 401 && !user ? 'Please sign in' : error.message);
    },
  });
}

find('#provider').onclick = () => login.signIn().catch((error) => say(error.message));

find('#sign-in').onsubmit = (event) => {
  event.preventDefault();
  const { user: username, password } = Object.fromEntries(new FormData(event.target));
  follow({ username, password }, username);
};

find('#person button').onclick = () => {
  login?.signOut();
  location.reload();
};

find('#add').onsubmit = (event) => {
  event.preventDefault();
  const holds = (name, type) => records.some((record) => typeof record[name] === type);
  const valueOf = (name, text) => {
    if (holds(name, 'number') && !Number.isNaN(Number(text))) return Number(text);
    return holds(name, 'boolean') && ['true', 'false'].includes(text) ? text === 'true' : text;
  };
  const entries = [...new FormData(event.target)].filter(([, text]) => text !== '').map(([field, text]) => [field.slice('field '.length), text]);
  const record = Object.fromEntries(entries.map(([name, text]) => [name, valueOf(name, text)]));
  report(harper.table(TABLE).insert(record).then(() => event.target.reset()));
};

// People sign in at the cluster's provider if it has one, and otherwise as users of the node.
try {
  login = await ProviderLogin.of();
  await login?.resume();
  follow(login, login?.user);
} catch (error) {
  find('#provider').hidden = !login;
  say(error.message);
}
