import { Contact } from 'lucide-preact';
import { useState } from 'preact/hooks';
import { moment, plural } from '../format';
import { mayCall, useAccess } from '../node/access';
import { ask } from '../node/ask';
import { useLive, useSettled } from '../node/live';
import { Answer, Badge, Card, Empty, Notice, SearchBox } from '../parts/basics';
import { Command } from '../parts/Dialog';
import { Field, TypeTheName } from '../parts/Form';
import { Page } from '../parts/Page';
import { Pager, pageSize, Table } from '../parts/Table';
import { usePeopleCounts } from './people';
import type { Role } from './RoleFields';

interface Person { name: string; created: number; contested: boolean; role?: string }
interface Shared { roles: Role[]; signUpRole?: string | null; onChange(): void }

export function PeoplePage() {
  const [search, setSearch] = useState('');
  const prefix = useSettled(search).trim();
  const counts = usePeopleCounts();
  const roles = useLive<Role[]>(mayCall(useAccess(), 'list_roles') && { operation: 'list_roles' });
  const total = counts.data?.default_role && counts.data.roles.reduce((sum, { people }) => sum + people, 0);
  return (
    <Page title="People" about="Those who have signed up in your applications. Changes apply to all nodes">
      {counts.data?.default_role === null && (
        <Notice tone="neutral">Sign-up is off at this node. Set authentication.signUp.role on each node, and restart it.</Notice>
      )}
      <Card title={total ? plural(total, 'person', 'people') : 'Accounts'} about="Email addresses are not verified"
        actions={<SearchBox label="Name starts with" value={search} onInput={setSearch} />}>
        <PeopleTable key={prefix} prefix={prefix} roles={roles.data ?? []} signUpRole={counts.data?.default_role} onChange={counts.refresh} />
      </Card>
    </Page>
  );
}

function PeopleTable({ prefix, roles, signUpRole, onChange }: Shared & { prefix: string }) {
  // The last name of each page before this one.
  const [cursors, setCursors] = useState<string[]>([]);
  const nameOf = (role?: string | null): string => roles.find(({ id }) => id === role)?.role ?? role ?? '–';
  const people = useLive<Person[]>({ operation: 'list_people', prefix, after: cursors.at(-1), limit: pageSize + 1 });
  const rows = people.data?.slice(0, pageSize) ?? [];
  const first = cursors.length * pageSize;
  const refresh = () => { people.refresh(); onChange(); };
  const move = (to: number) => setCursors(to > first ? [...cursors, rows.at(-1)!.name] : cursors.slice(0, -1));
  const empty = <Empty Icon={Contact} title={prefix || first > 0 ? 'Nobody was found' : 'Nobody has signed up'} />;
  return (
    <Answer of={people}>{({ length }) => <>
      <Table label="People" stacks rows={rows} keyOf={person => person.name} empty={empty} columns={[
        { title: 'Name', cell: ({ name, contested }) => <><strong>{name}</strong> {contested && <Badge tone="warning">contested</Badge>}</> },
        { title: 'Role', kind: 'prose', cell: person => nameOf(person.role ?? signUpRole) },
        { title: 'Signed up', kind: 'number', cell: ({ created }) => moment(created) },
        { title: 'Actions', kind: 'buttons', cell: person => <Actions person={person} roles={roles} signUpRole={signUpRole} onChange={refresh} /> },
      ]} />
      {(first > 0 || length > pageSize) && <Pager first={first} shown={rows.length} hasMore={length > pageSize} onMove={move} />}
    </>}</Answer>
  );
}

function Actions({ person, roles, signUpRole, onChange }: Shared & { person: Person }) {
  const { name } = person;
  const access = useAccess();
  const offered = roles.filter(({ permission }) => !permission.super_user && !permission.cluster_user && permission.structure_user !== true);
  return (
    <>
      {mayCall(access, 'set_person_role') && (
        <Command label="Role" name={`Change the role of ${name}`} title={`Role of ${name}`} submit="Change the role" onDone={onChange}
          action={field => ask({ operation: 'set_person_role', name, role: field('role') })}>
          <Field label="Role" hint="It applies at once, and must exist on every node.">
            <select name="role" required>
              <option value="">Choose one</option>
              {offered.map(({ id, role }) => (
                <option key={id} value={id} ref={option => { if (option) option.defaultSelected = id === (person.role ?? signUpRole); }}>{role}</option>
              ))}
            </select>
          </Field>
        </Command>
      )}
      {mayCall(access, 'set_person_password') && (
        <Command label="Reset password" name={`Reset password of ${name}`} title={`Password of ${name}`} submit="Set the password" onDone={onChange}
          action={field => ask({ operation: 'set_person_password', name, password: field('password') })}>
          <Field label="New password" hint="This signs the person out everywhere. Pass it on yourself: nodes send no mail.">
            <input name="password" type="password" required autofocus autocomplete="new-password" />
          </Field>
        </Command>
      )}
      {mayCall(access, 'drop_person') && (
        <Command label="Remove" name={`Remove ${name}`} look="quiet" title={`Remove ${name}?`} submit="Remove the person" danger onDone={onChange}
          action={() => ask({ operation: 'drop_person', name })}>
          <p>This cannot be undone. The person's records stay, and nobody can take the name again.</p>
          <TypeTheName name={name} />
        </Command>
      )}
    </>
  );
}
