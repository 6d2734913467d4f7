// The common parts of the module that the node gives an application.
declare module 'harper' {
  export type Key = string | number | bigint | Date;
  export type Attributes = Record<string, any>;

  export interface User {
    username: string;
    role: { id: string; role: string; permission: Attributes };
    /** Those of the token from the provider, or of the API key. */
    claims?: Attributes | null;
  }

  export interface Condition {
    attribute: string | string[];
    comparator?: string;
    value: unknown;
  }

  export interface Query {
    conditions?: (Condition | Query)[];
    operator?: 'and' | 'or';
    sort?: { attribute: string; descending?: boolean };
    select?: string | string[];
    limit?: number;
    offset?: number;
  }

  export interface RequestTarget extends Omit<URLSearchParams, 'sort'>, Query {
    id?: Key;
    isCollection?: boolean;
    pathname: string;
  }

  export interface Context {
    user?: User;
    method: string;
    url: string;
    ip: string;
    headers: Headers;
    responseHeaders: Headers;
  }

  export class Resource {
    static loadAsInstance?: boolean;
    static path?: string;
    getId(): Key;
    getContext(): Context;
    getCurrentUser(): User | undefined;
  }

  export interface Changeable {
    doesExist(): boolean;
    addTo(attribute: string, amount: number): void;
    subtractFrom(attribute: string, amount: number): void;
  }

  export interface Table<T = Attributes> {
    new (): Resource & Changeable & Attributes;
    get(id: Key): Promise<T | undefined>;
    search(query: Query): AsyncIterable<T> & { toArray(): Promise<T[]> };
    create(record: Partial<T>): Promise<T>;
    getVersioned(id: Key): Promise<{ record: T; version: string } | undefined>;
    put(record: T, options?: { ifVersion?: string | null }): Promise<void>;
    patch(id: Key, changes: Partial<T>, options?: { ifVersion?: string | null }): Promise<void>;
    update(id: Key): Promise<T & Changeable>;
    delete(id: Key, options?: { ifVersion?: string }): Promise<boolean>;
    publish(id: Key, message: unknown): Promise<void>;
    subscribe(query?: Query & { id?: Key }): Promise<AsyncIterable<{ type: string; id: Key; value?: T }>>;
    getRecordCount(): Promise<{ recordCount: number }>;
  }

  export const tables: Record<string, Table>;
  export const databases: Record<string, Record<string, Table>>;
  export const logger: Record<'debug' | 'info' | 'warn' | 'error', (...values: unknown[]) => void>;
  export const transaction: {
    <T>(work: () => T): Promise<Awaited<T>>;
    /** Runs the work again when a record that it has read has changed. */
    checked<T>(work: () => T, options?: { timeout?: number }): Promise<Awaited<T>>;
    /** Runs the work in a transaction of its own, without the caller's rules by row. */
    withAllRows<T>(work: () => T): Promise<Awaited<T>>;
  };
}
