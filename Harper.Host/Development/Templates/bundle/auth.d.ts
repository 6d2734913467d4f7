/** Keeps a token and renews it, as `ProviderLogin` does. */
export interface TokenSource {
    /** Is asked before each request. `refused` is a token that a node has just refused. Undefined: nobody is signed in. */
    token(refused?: string): Promise<string | undefined> | string | undefined;
    /** Is aborted when the present person signs out. That ends the live queries and calls that have begun before, with 401. */
    readonly signedOut?: AbortSignal;
    /** Whose tokens they are. The option `offline` keeps a store for each. */
    readonly user?: string;
    /** Is called when a client has opened that store. The login should then know its person also without a network. */
    keep?(): void;
}
/** A user of the nodes, a key or token, a function that fetches a new token, or a source of tokens. */
export type Auth = {
    username: string;
    password: string;
} | string | (() => Promise<string> | string) | TokenSource;
/** Gives the header `Authorization`, if possible another one than the refused. */
export type Authorize = (refused?: string) => Promise<string | undefined>;
export declare function authorizeBy(auth: Auth | undefined): Authorize;
