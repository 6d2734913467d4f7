// The sign-in at the node's provider. Each tab but a duplicated one has its own, because a provider may take each refresh token only once.
import { ProviderLogin } from '../../client/src/provider';

/** Undefined: the node has no provider at which people sign in. */
export let provider: ProviderLogin | undefined;

/** Also ends a sign-in that has come back from the provider. */
export async function findProvider() {
  provider = await ProviderLogin.of(new URL('.', location.href).href);
  await provider?.resume().catch(unreachable);
}

export const isSignedInByProvider = () => provider?.claims !== undefined;
export const signInByProvider = () => provider!.signIn().catch(unreachable);
export const tokenOfProvider = (refused?: string) => provider?.token(refused).catch(unreachable);

export function forgetProvider() {
  if (isSignedInByProvider()) provider!.signOut();
}

function unreachable(failure: Error): never {
  const isAway = failure instanceof TypeError || failure.name === 'TimeoutError';
  throw isAway ? new Error('The provider cannot be reached. A user of this node can still sign in with a password.') : failure;
}
