import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { own } from './json';

export type Grant = 'read' | 'insert' | 'update' | 'delete';

/** The answer of `/admin/access`. It decides only what is offered: the node checks every call itself. */
export interface Access {
  username: string | null;
  super_user: boolean;
  structure_user: boolean;
  structure_databases: string[];
  operations: string[];
  grants?: Grant[];
  attributes?: Record<string, Grant[]>;
}

export const AccessContext = createContext<Access>(null!);
export const useAccess = () => useContext(AccessContext);

export const mayCall = (access: Access, operation: string) => access.operations.includes(operation);

export function mayWrite(access: Access, grant: Exclude<Grant, 'read'>, attribute?: string) {
  const grants = attribute !== undefined && access.attributes ? own(access.attributes, attribute) : access.grants;
  return mayCall(access, grant) && !!access.grants?.includes(grant) && !!grants?.includes(grant);
}
