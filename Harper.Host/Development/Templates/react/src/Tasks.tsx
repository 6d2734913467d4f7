import { useContext, useRef, useState } from 'react';
import { Form } from './Form';
import { useAction, useFileUrl, useLive } from './hooks';
import { nameOf, ReportContext, useSession } from './session';
import type { Task, Team } from './tables';

const PAGE = 50;

export function Tasks({ team }: { team: Team }) {
  const { harper } = useSession();
  const [words, setWords] = useState('');
  const [limit, setLimit] = useState(PAGE);
  const [picture, setPicture] = useState<File>();
  const where = { teamId: team.id, ...(words && { search: { matchesPrefix: words } }) };
  const tasks = useLive('Task', { where, sort: '-created', limit }, !words);
  const add = (fields: FormData) =>
    harper.table('Task').insert({ teamId: team.id, title: String(fields.get('title')), picture: picture ?? null });
  return (
    <section id="team" className="card" aria-label={team.name}>
      <div className="heading">
        <h2>{team.name}</h2>
        <input id="search" type="search" aria-label="Search" placeholder="Search" onChange={({ target }) => setWords(target.value.trim())} />
      </div>
      <Form id="new-task" className="line" onSend={add} onReset={() => setPicture(undefined)}>
        <input name="title" aria-label="New task" placeholder="What needs doing?" maxLength={500} autoComplete="off" required />
        <label className="button">
          <span>{picture?.name ?? 'Picture'}</span>
          <input type="file" accept="image/*" aria-label="Picture" onChange={({ target }) => setPicture(target.files?.[0])} />
        </label>
        <button className="primary">Add</button>
      </Form>
      <ul id="tasks">{tasks?.map((task) => <TaskRow key={task.id} task={task} />)}</ul>
      {tasks?.length === 0 && <p className="empty">{words ? 'No task has these words.' : 'Nothing to do yet. Add the first task above.'}</p>}
      {tasks && tasks.length >= limit && <button id="more" className="quiet" onClick={() => setLimit(limit + PAGE)}>Show more</button>}
    </section>
  );
}

function TaskRow({ task }: { task: Task }) {
  const tasks = useSession().harper.table('Task');
  const run = useAction();
  return (
    <li>
      <label>
        <input type="checkbox" checked={!!task.done} onChange={() => run(() => tasks.patch(task.id, { done: !task.done }))} />
        <span><b>{task.title}</b> <small>{nameOf(task.author)}</small></span>
      </label>
      {task.picture && <Picture task={task} />}
      <button className="quiet" aria-label={`Delete ${task.title}`} onClick={() => run(() => tasks.delete(task.id))}>✕</button>
    </li>
  );
}

function Picture({ task }: { task: Task }) {
  const report = useContext(ReportContext);
  const dialog = useRef<HTMLDialogElement>(null);
  const url = useFileUrl('Task', task.id, 'picture', task.picture?.tag);
  const image = <img src={url} alt={`Picture of ${task.title}`} />;
  const open = () => (url ? dialog.current?.showModal() : report(new Error('This picture is not on this device yet.')));
  return (
    <>
      <button className="picture" onClick={open}>{image}</button>
      <dialog ref={dialog} aria-label="Picture">{image}<form method="dialog"><button>Close</button></form></dialog>
    </>
  );
}
