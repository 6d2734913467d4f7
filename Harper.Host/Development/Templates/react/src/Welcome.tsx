import type { PasswordLogin } from '@harper-for-dotnet/client';
import { Form } from './Form';

export function Welcome({ login, onSignIn }: { login: PasswordLogin; onSignIn(): void }) {
  async function enter(fields: FormData) {
    const name = String(fields.get('username')).trim();
    const password = String(fields.get('password'));
    await (fields.has('signUp') ? login.signUp(name, password) : login.signIn(name, password));
    onSignIn();
  }
  return (
    <main id="welcome" className="card">
      <h2>Get things done together</h2>
      <p>A to-do list for each of your teams.</p>
      {!login.isOffered && (
        <p className="note">Nobody can sign up yet. Set <code>authentication.signUp.role: person</code> on each node, and restart it.</p>
      )}
      <Form onSend={enter}>
        <label>Name <input name="username" placeholder="Name or email address" autoComplete="username" autoCapitalize="none" required /></label>
        <label>Password <input name="password" type="password" autoComplete="current-password" minLength={8} required /></label>
        <button className="primary">Sign in</button>
        <button name="signUp">Create an account</button>
        <small>Email addresses are not verified, and no mail is sent.</small>
      </Form>
    </main>
  );
}
