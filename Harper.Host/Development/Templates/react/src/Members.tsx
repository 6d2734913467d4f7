import { Form } from './Form';
import { useAction, useLive } from './hooks';
import { nameOf, useSession } from './session';
import type { Team } from './tables';

export function Members({ team }: { team: Team }) {
  const { harper, login } = useSession();
  const run = useAction();
  const members = useLive('Member', { where: { teamId: team.id }, sort: 'user' }) ?? [];
  const isOwner = team.owner === login.user;
  const remove = (id: string) => run(() => harper.table('Member').delete(id));

  async function invite(fields: FormData) {
    const name = String(fields.get('person')).trim();
    const user = await login.find(name);
    if (!user) throw new Error(`Nobody has signed up as ${name}.`);
    if (user === team.owner || members.some((member) => member.user === user)) throw new Error(`${name} is in this team already.`);
    await harper.table('Member').insert({ teamId: team.id, user });
  }
  return (
    <section id="people" className="card" aria-label="People">
      <h2>People</h2>
      <ul id="members">
        <li><Person name={nameOf(team.owner)} /><small>owner</small></li>
        {members.map(({ id, user }) => (
          <li key={id}>
            <Person name={nameOf(user)} />
            {isOwner && <button className="quiet" aria-label={`Remove ${nameOf(user)}`} onClick={() => remove(id)}>Remove</button>}
            {user === login.user && <button className="quiet" onClick={() => remove(id)}>Leave</button>}
          </li>
        ))}
      </ul>
      {isOwner && (
        <Form className="line" onSend={invite}>
          <input name="person" aria-label="Name of a person" placeholder="Name" autoComplete="off" autoCapitalize="none" required />
          <button>Invite</button>
        </Form>
      )}
    </section>
  );
}

function Person({ name }: { name: string }) {
  return <><i aria-hidden="true">{name.slice(0, 1)}</i><span>{name}</span></>;
}
