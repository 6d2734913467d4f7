import { HarperError, type PasswordLogin } from '@harper-for-dotnet/client';
import { useEffect, useState } from 'react';
import { Board } from './Board';
import { useHasUpdate } from './hooks';
import { describeError, describeStatus } from './messages';
import { Refusals } from './Refusals';
import { nameOf, ReportContext, SessionContext, useConnection } from './session';
import { Welcome } from './Welcome';

export function App({ login }: { login: PasswordLogin }) {
  const [user, setUser] = useState(login.user);
  const [problem, report] = useState<Error>();
  const session = useConnection(login, user);
  const hasUpdate = useHasUpdate();
  const status = session?.status ?? {};
  const isInstalled = matchMedia('(display-mode: standalone)').matches;

  const { signedOut } = login;
  useEffect(() => {
    const follow = () => setUser(login.user);
    signedOut.addEventListener('abort', follow);
    return () => signedOut.removeEventListener('abort', follow);
  }, [login, signedOut]);

  async function signOut() {
    try {
      await login.signOut();
    } catch (error) {
      if (!(error instanceof HarperError && error.status === 409)) throw error;
      if (confirm('Some changes are only on this device. Sign out and lose them?')) await login.signOut({ discard: true });
    }
  }
  return (
    <ReportContext value={report}>
      <header>
        <h1>APP_NAME</h1>
        <p id="state" role="status" title={status.problem?.message}>{describeStatus(status)}</p>
        {user && (
          <p id="person"><span>{nameOf(user)}</span> <button className="quiet" onClick={() => signOut().catch(report)}>Sign out</button></p>
        )}
      </header>
      {hasUpdate && (
        <aside className="note" aria-label="Update">A new version is ready. <button onClick={() => location.reload()}>Reload</button></aside>
      )}
      {session && <SessionContext key={user} value={session}><Refusals /><Board /></SessionContext>}
      {status.isOnline === false && !!status.waiting && !status.isPersistent && !isInstalled && (
        <aside className="note">
          Your browser may clear unsent changes, so reconnect soon. To work offline safely, add this page to your home screen.
        </aside>
      )}
      {!user && <Welcome login={login} onSignIn={() => setUser(login.user)} />}
      <p id="problem" role="alert">{problem && describeError(problem)}</p>
    </ReportContext>
  );
}
