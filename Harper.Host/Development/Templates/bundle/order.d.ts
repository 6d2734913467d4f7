export interface Entry {
    id: unknown;
    value: Record<string, unknown>;
}
export declare function orderBy(terms: string[]): (one: Entry, other: Entry) => number;
