import { Fragment, useSyncExternalStore } from 'react';
import { Form } from './Form';
import { useLive } from './hooks';
import { Members } from './Members';
import { useSession } from './session';
import { Tasks } from './Tasks';

function onHashChange(listener: () => void): () => void {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

export function Board() {
  const { harper } = useSession();
  const teams = useLive('Team', { sort: 'name' });
  const hash = useSyncExternalStore(onHashChange, () => location.hash);
  const team = teams?.find(({ id }) => `#${id}` === hash) ?? teams?.[0];

  async function create(fields: FormData) {
    location.hash = await harper.table('Team').insert({ name: String(fields.get('title')) });
  }
  return (
    <main id="board">
      <nav className="card" aria-label="Teams">
        <h2>Teams</h2>
        <ul id="teams">
          {teams?.map(({ id, name }) => <li key={id}><a href={`#${id}`} aria-current={id === team?.id ? 'page' : undefined}>{name}</a></li>)}
        </ul>
        <Form className="line" onSend={create}>
          <input name="title" aria-label="Name of a new team" placeholder="New team" maxLength={60} autoComplete="off" required />
          <button>Create</button>
        </Form>
      </nav>
      {team && <Fragment key={team.id}><Tasks team={team} /><Members team={team} /></Fragment>}
      {teams?.length === 0 && (
        <div id="no-team" className="card empty">
          <h2>You are in no team yet</h2>
          <p>Create one, or have a friend invite you by your name.</p>
        </div>
      )}
    </main>
  );
}
