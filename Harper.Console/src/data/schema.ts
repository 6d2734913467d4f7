// What describe_all and describe_table answer.
export interface Attribute { attribute: string; type?: string; indexed?: boolean; assigned_created_time?: boolean; assigned_updated_time?: boolean }
export interface Description { schema: string; name: string; primary_key: string; attributes: Attribute[]; record_count: number; table_size: number; sealed?: boolean }
export type Databases = Record<string, Record<string, Description>>;

export const placeOf = (table: Description) => ({ database: table.schema, table: table.name });
export const attributeOf = (table: Description, name: string) => table.attributes.find(({ attribute }) => attribute === name) ?? { attribute: name };

/** A time that the node writes by itself. */
export const isAssigned = ({ attribute, assigned_created_time, assigned_updated_time }: Attribute) =>
  /^__(created|updated)time__$/.test(attribute) || !!assigned_created_time || !!assigned_updated_time;

export const holdsText = ({ type }: Attribute) => type === 'String' || type === 'ID';

/** The key first, the node's own times last, and each name once. */
export function inOrder(table: Description, names: string[]) {
  const rank = (name: string) => (name === table.primary_key ? 0 : isAssigned(attributeOf(table, name)) ? 2 : 1);
  return [...new Set(names)].sort((a, b) => rank(a) - rank(b));
}
