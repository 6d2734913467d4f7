import { type SignOutOptions } from './stores.js';
/** What a node answers at `/.well-known/harper-sign-in`. */
export interface ProviderSettings {
    issuer: string;
    clientId: string;
    scope?: string;
    /** What the provider needs to make a token for the cluster, such as `resource` or `audience`. */
    parameters?: Record<string, string>;
    userClaim?: string;
    /** Where the provider sends people back to. By default this page, without its query. */
    redirectUri?: string;
}
/** The sign-in of one tab. Its tokens lie in `sessionStorage`. Pass it to `connect` as `auth`. */
export declare class ProviderLogin {
    #private;
    constructor(settings: ProviderSettings);
    /** Asks a node for its provider. Undefined: it has none at which people sign in. */
    static of(node?: string, own?: Partial<ProviderSettings>): Promise<ProviderLogin | undefined>;
    /** Lets `of` and `resume` go on with this person when no node is in reach, also after a restart of the browser. */
    keep(): void;
    /** What the provider says of the person. It is for showing: only the nodes check it. */
    get claims(): Record<string, unknown> | undefined;
    /** The name that rules know as `$user`. */
    get user(): string | undefined;
    /** Is aborted at the next sign-out. */
    get signedOut(): AbortSignal;
    /** Leaves this page for that of the provider. */
    signIn(): Promise<void>;
    /** Call this when the page loads. It ends a sign-in that has come back from the provider, and says whether somebody is signed in. */
    resume(): Promise<boolean>;
    /** The access token, renewed in the last quarter of its life or if it is the `refused` one. Undefined: the person must sign in. */
    token(refused?: string): Promise<string | undefined>;
    /**
     * Ends the live queries and calls of this sign-in, forgets its tokens, and revokes the refresh token. The next sign-in asks who is there.
     * It also removes the person's offline store. While writes are waiting there, it throws an error with the status 409, and does nothing.
     */
    signOut(options?: SignOutOptions): void;
}
