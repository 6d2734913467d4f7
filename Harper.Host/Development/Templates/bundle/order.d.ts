export interface Entry {
    id: unknown;
    value: Record<string, unknown>;
    version?: number;
}
/** Is equal for equal keys, and tells a number from its text. */
export declare const textOfKey: (key: unknown) => string;
export declare function orderBy(terms: string[]): (one: Entry, other: Entry) => number;
export declare function compare(a: unknown, b: unknown): number;
