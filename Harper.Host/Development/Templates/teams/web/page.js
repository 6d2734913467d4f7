// The page writes to the tables, and draws only what its live queries bring back. So your own changes and those of others take the same way.
// With the option `offline` the client keeps both on this device, so none of the code below asks whether there is a network.
import { action as plainAction, draw, find } from './dom.js';
import { connect, PasswordLogin } from './harper/index.js';
import { describeError, describeRefusal, describeStatus } from './messages.js';

const PAGE = 50;
const login = await PasswordLogin.of().catch((error) => {
  find('#problem').textContent = describeError(error);
  throw error;
});
const stops = new Map(), pictures = new Set();
let harper, team, teams = [], members = [], limit = PAGE, status = {};

const action = (work) => plainAction(work, describeError);

/** A person's user is the name with an @ before it. */
const nameOf = (user) => user?.replace(/^@/, '') ?? '';

/** Follows a query, in place of the last one on that table. Without a query it only ends that one. */
function follow(table, query, show, keep = true) {
  stops.get(table)?.();
  stops.set(table, query && harper.table(table).live(query, show, {
    keep,
    onStale: (isStale) => { if (!isSecureContext) showStatus({ isOnline: !isStale }); },
    onError: (error) => { if (login.user) find('#problem').textContent = describeError(error); },
  }));
}

// ---- Working offline, which browsers allow only with https or on this machine

navigator.serviceWorker?.register('worker.js').catch(() => undefined);

function showStatus(next) {
  const before = status;
  status = { ...next };
  find('#state').textContent = describeStatus(status);
  find('#state').title = status.problem?.message ?? '';
  const isInstalled = matchMedia('(display-mode: standalone)').matches;
  find('#install').hidden = status.isOnline !== false || !status.waiting || status.isPersistent || isInstalled;
  if (status.refused !== undefined && status.refused !== before.refused) showRefusals();
  if (status.isOnline && !before.isOnline) for (const image of pictures) if (image.hasFailed) loadPicture(image);
}

/** A write that the node has refused stays on this device, with its picture, until it is sent again or discarded. */
async function showRefusals() {
  try {
    const device = await harper.device;
    const refusals = await device.refused();
    if (login.user) drawRefusals(refusals, device);
  } catch (error) {
    if (login.user) find('#problem').textContent = describeError(error);
  }
}

function drawRefusals(refusals, device) {
  find('#unsaved').hidden = refusals.length === 0;
  draw(find('#refusals'), refusals, (row, refusal) => {
    const { id, changes: [first, ...others], error } = refusal;
    const { title, keep } = find('form', row).elements;
    Object.assign(find('p', row), { textContent: describeRefusal(refusal), title: error.message });
    title.defaultValue = first.value?.title ?? '';
    title.hidden = title.disabled = !first.value?.title;
    find('.check', row).hidden = !first.value?.picture;
    find('.quiet', row).onclick = action(() => device.discard([id]));
    find('form', row).onsubmit = action(async () => {
      const value = { ...first.value };
      if (!title.hidden) value.title = title.value;
      if (!keep.checked) delete value.picture;
      await device.correct(id, [{ ...first, value }, ...others]);
      await device.resend([id]);
    });
  });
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
  drawRefusals([]);
  for (const image of pictures) forgetPicture(image);
  if (!login.user) return;
  harper = connect({ auth: login, offline: isSecureContext && { onStatus: showStatus, onRefused: showRefusals } });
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
  return confirm('Some changes are only on this device. Sign out and lose them?') && login.signOut({ discard: true });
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
  // A new team may get its owner only when a node has stored it.
  else if (team?.owner !== before?.owner) showMembers(members.slice(1));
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
    for (const image of pictures) if (!image.isConnected) forgetPicture(image);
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

  // A picture that has not left this device is still the chosen file. A stored one has a tag, which changes with its content.
  const tag = picture && (picture.tag ?? 'waiting');
  if (picture && image.tag !== tag) loadPicture(Object.assign(image, { task: id, tag }));
  image.alt = `Picture of ${title}`;
  find('.picture', row).hidden = !picture;
  find('.picture', row).onclick = action(async () => {
    if (!image.src) await loadPicture(image);
    if (!image.src) throw new Error('This picture is not on this device yet.');
    Object.assign(find('dialog img'), { src: image.src, alt: image.alt });
    find('dialog').showModal();
  });
}

/** The client keeps the pictures that were taken or seen. Others are loaded when the network returns. */
async function loadPicture(image) {
  const { task, tag } = image;
  pictures.add(image);
  const url = await harper.table('Task').fileUrl(task, 'picture').catch(() => undefined);
  if (image.tag !== tag || !pictures.has(image)) return URL.revokeObjectURL(url);
  image.hasFailed = !url;
  if (!url) return;
  URL.revokeObjectURL(image.src);
  image.src = url;
}

function forgetPicture(image) {
  URL.revokeObjectURL(image.src);
  pictures.delete(image);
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
