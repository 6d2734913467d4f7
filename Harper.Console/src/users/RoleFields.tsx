import { useState } from 'preact/hooks';
import { type Databases, type Description, tablesOf, titleOf } from '../data/schema';
import { capital, matches, plural } from '../format';
import type { Grant } from '../node/access';
import { own, parse, stringify } from '../node/json';
import { useLive } from '../node/live';
import { Answer, Failure, SearchBox, Segments } from '../parts/basics';
import { Choice, Field } from '../parts/Form';
import { Table } from '../parts/Table';

type Rights = Partial<Record<Grant, boolean>> & { attribute_permissions?: Record<string, unknown>[]; rows?: unknown };
type Permission = Record<string, unknown>;
export interface Role { id: string; role: string; permission: Permission }

const grants: Grant[] = ['read', 'insert', 'update', 'delete'];
const mostNamed = 3;

const tablesIn = (permission: Permission, database: string) => (own(permission, database) as { tables?: Record<string, Rights> } | undefined)?.tables ?? {};

export function summaryOf(permission: Permission) {
  if (permission.super_user) return 'Everything';
  const { structure_user: structure, cluster_user: cluster, operations } = permission;
  const tables = Object.keys(permission).flatMap(database => Object.entries(tablesIn(permission, database)).flatMap(([table, rights]) => {
    const given = grants.filter(grant => rights[grant]);
    const some = [rights.rows && 'some rows', rights.attribute_permissions?.length && 'some attributes'].filter(Boolean).join(', ');
    return given.length > 0 ? `${given.join(', ')} in ${database}.${table}${some && ` (${some})`}` : [];
  }));
  return capital([
    structure && `make, write and drop tables${Array.isArray(structure) ? ` in ${structure.join(', ')}` : ''}`,
    cluster && 'see all schemas',
    ...tables.slice(0, mostNamed), tables.length > mostNamed && `${plural(tables.length - mostNamed, 'more table')}`,
    Array.isArray(operations) && `the operations ${operations.join(', ')}`,
  ].filter(Boolean).join(' · ') || 'nothing');
}

function read(text: string): Permission {
  let value;
  try {
    value = parse(text);
  } catch (failure) {
    throw new Error(`The permission is not JSON: ${(failure as Error).message}`);
  }
  if (!value || typeof value !== 'object' || Array.isArray(value)) throw new Error('The permission must be an object.');
  return value;
}

export const permissionOf = (field: (name: string) => string) => read(field('permission'));

/** A right that the table loses is taken from its listed attributes too, because the node refuses the mixture. */
function withGrant(permission: Permission, table: Description, grant: Grant, given: boolean): Permission {
  const tables = tablesIn(permission, table.schema);
  const before: Rights = { read: false, insert: false, update: false, delete: false, ...own(tables, table.name) };
  const attributes = (before.attribute_permissions ?? []).map(each => (given || grant === 'delete' ? each : { ...each, [grant]: false }));
  const rights = { ...before, [grant]: given, attribute_permissions: attributes };
  // A rule by row stays without any right, or the next tick would open all rows.
  const kept = Object.entries({ ...tables, [table.name]: rights })
    .filter(([name]) => name !== table.name || rights.rows || grants.some(grant => rights[grant]));
  const next = { ...permission, [table.schema]: { tables: Object.fromEntries(kept) } };
  return Object.fromEntries(Object.entries(next).filter(([name]) => name !== table.schema || kept.length > 0));
}

/** The ticks and the JSON are two views of one permission, so what only the JSON can say is kept. */
export function RoleFields({ permission: stored }: { permission: Permission }) {
  const [permission, setPermission] = useState(stored);
  const [json, setJson] = useState<string>();
  const [error, setError] = useState<string>();
  const [wanted, setWanted] = useState('');
  const described = useLive<Databases>({ operation: 'describe_all' });
  const text = stringify(permission.super_user ? { super_user: true } : permission, 2);
  const flag = (name: string) => ({ checked: !!permission[name], onChange: () =>
    setPermission({ ...permission, [name]: permission[name] ? undefined : true }) });
  const rightsOn = (table: Description) => own(tablesIn(permission, table.schema), table.name);

  function show(view: string) {
    try {
      if (json !== undefined) setPermission(read(json));
      setJson(view === 'JSON' ? json ?? text : undefined);
      setError(undefined);
    } catch (failure) {
      setError((failure as Error).message);
    }
  }
  const structure = Array.isArray(permission.structure_user) ? `In ${permission.structure_user.join(', ')}.`
    : 'In all databases, and may write everything in them.';
  return (
    <>
      <Segments label="View" value={json === undefined ? 'Rights' : 'JSON'} options={['Rights', 'JSON']} onChange={show} />
      <Failure error={error} />
      {json !== undefined ? (
        <Field label="Permission" hint="Here a role can also be held to some attributes, databases or operations.">
          <textarea name="permission" class="mono" rows={18} spellcheck={false} value={json} onInput={event => setJson(event.currentTarget.value)} />
        </Field>
      ) : <>
        <input type="hidden" name="permission" value={text} />
        <Choice label="Super user" hint="Everything, also users, applications and the cluster." {...flag('super_user')} />
        {!permission.super_user && <>
          <Choice label="Makes and drops tables" hint={structure} {...flag('structure_user')} />
          <Answer of={described}>{databases => (
            <div class="card">
              <div class="toolbar"><SearchBox label="Find a table" value={wanted} onInput={setWanted} /></div>
              <Table label="Rights on tables" rows={tablesOf(databases).filter(table => matches(titleOf(table), wanted))} keyOf={titleOf}
                empty={<p class="empty muted">No table is here.</p>} columns={[
                  { title: 'Table', kind: 'prose', cell: table =>
                    <>{titleOf(table)}{!!rightsOn(table)?.attribute_permissions?.length && <small>Some attributes</small>}</> },
                  ...grants.map(grant => ({
                    title: capital(grant), kind: 'tick' as const,
                    cell: (table: Description) => (
                      <input type="checkbox" aria-label={`${capital(grant)} ${titleOf(table)}`} checked={!!rightsOn(table)?.[grant]}
                        onChange={event => setPermission(withGrant(permission, table, grant, event.currentTarget.checked))} />
                    ),
                  })),
                ]} />
            </div>
          )}</Answer>
        </>}
      </>}
    </>
  );
}
