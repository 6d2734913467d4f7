import { Plus } from 'lucide-preact';
import { useCluster } from '../cluster/ClusterWatch';
import { byName, moment, plural } from '../format';
import { mayCall, useAccess } from '../node/access';
import { useLive } from '../node/live';
import { Answer, Badge, Card, Status } from '../parts/basics';
import { Command } from '../parts/Dialog';
import { Choice, Field } from '../parts/Form';
import { Page } from '../parts/Page';
import { Table } from '../parts/Table';
import { change, Reach } from './change';
import { Keys } from './Keys';
import { usePeopleCounts } from './people';
import { permissionOf, type Role, RoleFields, summaryOf } from './RoleFields';

interface User { username: string; active: boolean; role?: Role; __updatedtime__: number }

export function UsersPage() {
  const access = useAccess();
  const users = useLive<User[]>({ operation: 'list_users' });
  const roles = useLive<Role[]>(mayCall(access, 'list_roles') && { operation: 'list_roles' });
  const isAlone = useCluster().data?.nodes.length === 1;
  const refresh = () => { users.refresh(); roles.refresh(); };
  const mayChange = access.super_user && !!roles.data;
  const lists = { users: users.data ?? [], roles: roles.data?.toSorted((a, b) => byName(a.role, b.role)) ?? [], mayChange, refresh };
  return (
    <Page title="Users and roles" about={isAlone ? 'Who may sign in, and what they may do'
      : 'Those of this node. A change reaches the others only if you say so'}>
      <Answer of={users}>{() => <Users {...lists} self={access.username} />}</Answer>
      {mayCall(access, 'list_roles') && <Answer of={roles}>{() => <Roles {...lists} />}</Answer>}
      {mayCall(access, 'list_api_keys') && <Keys roles={lists.roles} mayChange={mayChange} />}
    </Page>
  );
}

interface Lists { users: User[]; roles: Role[]; mayChange: boolean; refresh(): void }

function Users({ users, roles, mayChange, refresh, self }: Lists & { self: string | null }) {
  const valuesOf = (field: (name: string) => string) => ({ role: field('role'), active: !!field('active'), password: field('password') || undefined });
  const add = mayChange && (
    <Command label="New user" Icon={Plus} look="primary" submit="Add the user" onDone={refresh}
      action={field => change({ operation: 'add_user', username: field('username'), ...valuesOf(field) }, field, `${field('username')} is added.`)}>
      <Field label="Name"><input name="username" required autofocus autocomplete="off" autocapitalize="none" /></Field>
      <UserFields roles={roles} />
    </Command>
  );
  const buttons = (user: User, { username } = user) => mayChange && <>
    <Command label="Edit" name={`Edit ${username}`} title={username} submit="Save" onDone={refresh}
      action={field => change({ operation: 'alter_user', username, ...valuesOf(field) }, field, `${username} is saved.`)}>
      <UserFields user={user} roles={roles} />
    </Command>
    <Command label="Remove" name={`Remove ${username}`} look="quiet" title={`Remove ${username}?`} submit="Remove the user" danger onDone={refresh}
      action={field => change({ operation: 'drop_user', username }, field, `${username} is removed.`)}>
      <p>{username === self ? 'That is you: you will be signed out.' : 'Programs and people who sign in with this name are refused from now on.'}</p>
      <Reach />
    </Command>
  </>;
  return (
    <Card title="Users" actions={add}>
      <Table label="Users" stacks rows={users.toSorted((a, b) => byName(a.username, b.username))} keyOf={user => user.username} columns={[
        { title: 'Name', cell: ({ username }) => <><strong>{username}</strong> {username === self && <Badge>you</Badge>}</> },
        { title: 'State', cell: ({ active }) => <Status tone={active ? 'good' : 'neutral'}>{active ? 'Active' : 'Locked'}</Status> },
        { title: 'Role', kind: 'prose', cell: user => user.role?.role ?? '–' },
        { title: 'Changed', kind: 'number', cell: user => moment(user.__updatedtime__) },
        { title: 'Actions', kind: 'buttons', cell: user => buttons(user) },
      ]} />
    </Card>
  );
}

function UserFields({ user, roles }: { user?: User; roles: Role[] }) {
  return (
    <>
      <Field label={user ? 'New password' : 'Password'} hint={user && 'Leave it empty to keep the old one. A new one ends the sessions of this user.'}>
        <input name="password" type="password" required={!user} autocomplete="new-password" />
      </Field>
      <Field label="Role">
        <select name="role" required>
          {!user?.role && <option value="">Choose one</option>}
          {roles.map(({ id, role }) => <option key={id} value={id}
            ref={option => { if (option) option.defaultSelected = id === user?.role?.id; }}>{role}</option>)}
        </select>
      </Field>
      <Choice name="active" defaultChecked={user?.active ?? true} label="May sign in" />
      <Reach />
    </>
  );
}

function Roles({ users, roles, mayChange, refresh }: Lists) {
  const counts = usePeopleCounts();
  function holdersOf({ id }: Role): string {
    const people = counts.data?.roles.find(({ role }) => role === id)?.people ?? 0;
    const { length } = users.filter(user => user.role?.id === id);
    return [(length > 0 || people === 0) && plural(length, 'user'), people > 0 && plural(people, 'person', 'people')].filter(Boolean).join(', ');
  }
  const add = mayChange && (
    <Command label="New role" Icon={Plus} side submit="Add the role" onDone={refresh}
      action={field => change({ operation: 'add_role', role: field('name'), permission: permissionOf(field) }, field, `${field('name')} is added.`)}>
      <Field label="Name"><input name="name" required autofocus /></Field>
      <RoleFields permission={{}} />
      <Reach />
    </Command>
  );
  const buttons = ({ id, role, permission }: Role) => mayChange && <>
    <Command label="Edit" name={`Edit the role ${role}`} title={`Role ${role}`} side submit="Save" onDone={refresh}
      action={field => change({ operation: 'alter_role', id, permission: permissionOf(field) }, field, `${role} is saved.`)}>
      <RoleFields permission={permission} />
      <Reach />
    </Command>
    <Command label="Remove" name={`Remove the role ${role}`} look="quiet" title={`Remove ${role}?`} submit="Remove the role" danger onDone={refresh}
      action={field => change({ operation: 'drop_role', id }, field, `${role} is removed.`)}>
      <p>A role can be removed only while no user, person or key has it.</p>
      <Reach />
    </Command>
  </>;
  return (
    <Card title="Roles" actions={add}>
      <Table label="Roles" stacks rows={roles} keyOf={role => role.id} columns={[
        { title: 'Name', cell: ({ role }) => <strong>{role}</strong> },
        { title: 'Allows', kind: 'prose', cell: ({ permission }) => summaryOf(permission) },
        { title: 'Held by', kind: 'number', cell: holdersOf },
        { title: 'Actions', kind: 'buttons', cell: buttons },
      ]} />
    </Card>
  );
}
