import { useLayoutEffect, useState } from 'preact/hooks';
import { type Access, AccessContext } from '../node/access';
import { ask, askOtherTabs, hasToken, Refusal, signedInEvent, signedOutEvent, signIn } from '../node/ask';
import { findProvider, provider, signInByProvider } from '../node/provider';
import { Notice } from '../parts/basics';
import { Field, Form } from '../parts/Form';
import { Shell } from './Shell';

/** Shows the console to a caller whom the node knows, by a token or a client certificate, and asks all others to sign in. */
export function Gate() {
  const [state, setState] = useState<{ access?: Access; reason?: string }>();
  const enter = async () => setState({ access: await ask<Access>('admin/access') });

  useLayoutEffect(() => {
    addEventListener(signedOutEvent, event => setState({ reason: (event as CustomEvent).detail }));
    const fail = (failure: Error) => setState(last => last ?? (failure instanceof Refusal && failure.status === 401 ? {} : { reason: failure.message }));
    addEventListener(signedInEvent, () => enter().catch(fail));
    findProvider().then(() => {
      if (!hasToken()) askOtherTabs();
      return enter();
    }).catch(fail);
  }, []);

  if (!state) return null;
  if (state.access) return <AccessContext.Provider value={state.access}><Shell /></AccessContext.Provider>;
  return (
    <main class="gate">
      <div class="card">
        <img src="console/icon.svg" alt="" width={40} height={40} />
        <h1>Sign in to Harper</h1>
        {provider && <Form submit="Sign in with your provider" action={signInByProvider} />}
        <p class="muted">{provider && 'or '}with a user of {location.hostname}</p>
        {state.reason && <Notice tone="warning">{state.reason}</Notice>}
        {!isSecureContext && <Notice tone="warning">This connection is not encrypted: others in the network can read your password.</Notice>}
        <Form submit="Sign in" action={field => signIn(field('username'), field('password')).then(enter)}>
          <Field label="User"><input name="username" autocomplete="username" autocapitalize="none" required autofocus={!provider} /></Field>
          <Field label="Password"><input name="password" type="password" autocomplete="current-password" required /></Field>
        </Form>
      </div>
    </main>
  );
}
