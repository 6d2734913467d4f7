// The page writes to the tables, and draws only what its live queries bring back. So your own changes and those of others take the same way.
// With the option `offline` the client keeps both on this device, so none of the code below asks whether there is a network.
import { action, draw, find } from './dom.js';
import { connect, PasswordLogin } from './harper/index.js';

const PAGE = 50;
const login = await PasswordLogin.of().catch((error) => {
  find('#problem').textContent = error.message;
  throw error;
});
const stops = new Map();
let harper, team, teams = [], members = [], limit = PAGE;

/** A person's user is the name with an @ before it. */
const nameOf = (user) => user?.replace(/^@/, '') ?? '';

/** Follows a query, in place of the last one on that table. Without a query it only ends that one. */
function follow(table, query, show, keep = true) {
  stops.get(table)?.();
  stops.set(table, query && harper.table(table).live(query, show, {
    keep,
    onStale: (isStale) => { if (!isSecureContext) showStatus({ isOnline: !isStale }); },
    onError: (error) => { if (login.user) find('#problem').textContent = error.message; },
  }));
}

// ---- Working offline, which browsers allow only with https or on this machine

navigator.serviceWorker?.register('worker.js').catch(() => undefined);

function showStatus({ isOnline, waiting, isPersistent, problem }) {
  const words = [isOnline === false && 'Offline', waiting > 0 && `${waiting} ${waiting === 1 ? 'change' : 'changes'} waiting`];
  find('#state').textContent = words.filter(Boolean).join(' · ');
  find('#state').title = [problem?.message, waiting > 0 && !isPersistent && 'The browser may drop them when it needs room.'].filter(Boolean).join('\n');
}

function showRefusal({ changes: [{ kind, table, value }], error }) {
  const what = `${kind === 'insert' ? 'The new' : 'The change of a'} ${table.toLowerCase()}${value.title ? ` “${value.title}”` : ''}`;
  find('#problem').append(`${what} was taken back: ${error.message}. `);
}

// ---- Signing in

function start() {
  find('#welcome').hidden = !!login.user;
  find('#closed').hidden = login.isOffered;
  find('#board').hidden = find('#person').hidden = !login.user;
  find('#person span').textContent = nameOf(login.user);
  showTeams([]);
  find('#no-team').hidden = true;
  showStatus({});
  if (!login.user) return;
  harper = connect({ auth: login, offline: isSecureContext && { onStatus: showStatus, onRefused: showRefusal } });
  follow('Team', { sort: 'name' }, showTeams);
  login.signedOut.addEventListener('abort', start, { once: true });
}

find('#welcome form').onsubmit = action(async ({ target: form, submitter }) => {
  const [name, password] = [form.username.value.trim(), form.password.value];
  await (submitter.value === 'signUp' ? login.signUp(name, password) : login.signIn(name, password));
  form.reset();
  start();
});

find('#person button').onclick = action(() => login.signOut().catch((error) => {
  if (error.status !== 409) throw error;
  return confirm('Some changes have not left this device. Sign out and lose them?') && login.signOut({ discard: true });
}));

// ---- Teams and their people

function showTeams(all) {
  const before = team;
  teams = all;
  team = teams.find(({ id }) => `#${id}` === location.hash) ?? teams.find(({ id }) => id === before?.id) ?? teams[0];
  draw(find('#teams'), teams, (row, { id, name }) =>
    Object.assign(find('a', row), { href: `#${id}`, textContent: name, ariaCurrent: id === team.id ? 'page' : null }));
  find('#no-team').hidden = !!team;
  find('#team').hidden = find('#people').hidden = !team;
  find('#team-name').textContent = team?.name ?? '';
  if (team?.id !== before?.id) openTeam();
}

function openTeam() {
  find('#new-task').reset();
  find('#search').value = '';
  find('#tasks').replaceChildren();
  find('#no-task').hidden = find('#more').hidden = true;
  showMembers([]);
  follow('Member', team && { where: { teamId: team.id }, sort: 'user' }, showMembers);
  followTasks(PAGE);
}

function showMembers(all) {
  members = team ? [{ id: 'owner', user: team.owner }, ...all] : [];
  const isOwner = team?.owner === login.user;
  find('#invite').hidden = !isOwner;
  draw(find('#members'), members, (row, { id, user }) => {
    const [name, isMe] = [nameOf(user), user === login.user];
    find('i', row).textContent = name.slice(0, 1);
    find('span', row).textContent = name;
    find('small', row).hidden = id !== 'owner';
    Object.assign(find('button', row), {
      hidden: id === 'owner' || !(isOwner || isMe),
      textContent: isMe ? 'Leave' : 'Remove',
      ariaLabel: isMe ? 'Leave' : `Remove ${name}`,
      onclick: action(() => harper.table('Member').delete(id)),
    });
  });
}

addEventListener('hashchange', () => showTeams(teams));

find('#new-team').onsubmit = action(async ({ target: form }) => {
  location.hash = await harper.table('Team').insert({ name: form.elements.title.value });
  form.reset();
});

find('#invite').onsubmit = action(async ({ target: form }) => {
  const [name, teamId] = [form.person.value.trim(), team.id];
  const user = await login.find(name);
  if (!user) throw new Error(`Nobody has signed up as ${name}.`);
  if (members.some((member) => member.user === user)) throw new Error(`${name} is in this team already.`);
  await harper.table('Member').insert({ teamId, user });
  form.reset();
});

// ---- Tasks

function followTasks(most) {
  limit = most;
  const words = find('#search').value.trim();
  const where = { teamId: team?.id, ...(words && { search: { matchesPrefix: words } }) };
  follow('Task', team && { where, sort: '-created', limit }, (tasks) => {
    draw(find('#tasks'), tasks, showTask);
    find('#no-task').textContent = words ? 'No task has these words.' : 'Nothing to do yet. Add the first task above.';
    find('#no-task').hidden = tasks.length > 0;
    find('#more').hidden = tasks.length < limit;
  }, !words);
}

function showTask(row, { id, title, done, author, picture }) {
  const [tasks, box, image] = [harper.table('Task'), find('input', row), find('img', row)];
  find('b', row).textContent = title;
  find('small', row).textContent = nameOf(author);
  box.checked = !!done;
  box.onclick = action(() => tasks.patch(id, { done: box.checked }).catch((error) => {
    box.checked = !!done;
    throw error;
  }));
  Object.assign(find('.remove', row), { ariaLabel: `Delete ${title}`, onclick: action(() => tasks.delete(id)) });

  // An <img> sends no sign-in, so it gets a link that expires. The tag changes when the file does.
  image.alt = `Picture of ${title}`;
  const linkOf = async () => (picture instanceof Blob ? dataUrlOf(picture) : tasks.link(id, 'picture'));
  const tag = picture && (picture.tag ?? 'waiting');
  if (picture && image.tag !== tag) linkOf().then((link) => { if (image.tag === tag) image.src = link ?? ''; }, () => { image.tag = undefined; });
  image.tag = tag;
  find('.picture', row).hidden = !picture;
  find('.picture', row).onclick = action(async () => {
    Object.assign(find('dialog img'), { src: await linkOf(), alt: image.alt });
    find('dialog').showModal();
  });
}

/** A picture that has not left this device is still the file that was chosen. */
function dataUrlOf(file) {
  const reader = new FileReader();
  reader.readAsDataURL(file);
  return new Promise((resolve, reject) => Object.assign(reader, { onload: () => resolve(reader.result), onerror: () => reject(reader.error) }));
}

find('#search').oninput = () => followTasks(PAGE);
find('#more').onclick = () => followTasks(limit + PAGE);
find('#new-task').onreset = () => { find('#new-task span').textContent = 'Picture'; };
find('#new-task [type=file]').onchange = ({ target }) => { find('#new-task span').textContent = target.files[0]?.name ?? 'Picture'; };

find('#new-task').onsubmit = action(async ({ target: form }) => {
  await harper.table('Task').insert({ teamId: team.id, title: form.elements.title.value, picture: form.picture.files[0] ?? null });
  form.reset();
});

start();
