import { connect, type Harper, type PasswordLogin, type Status } from '@harper-for-dotnet/client';
import { createContext, useContext, useEffect, useState } from 'react';
import type { Tables } from './tables';

export interface Session {
  login: PasswordLogin;
  harper: Harper<Tables>;
  status: Partial<Status>;
  /** Rises with each refused write. */
  refusalCount: number;
}

export const SessionContext = createContext<Session>(null!);
export const useSession = (): Session => useContext(SessionContext);

/** Shows an error on the page. Without an argument it removes the last one. */
export const ReportContext = createContext<(error?: Error) => void>(null!);

/** A person's user is the name with an @ before it. */
export const nameOf = (user?: string | null): string => user?.replace(/^@/, '') ?? '';

/** Keeps a client open while somebody is signed in. With `offline`, it stores results and writes on this device. */
export function useConnection(login: PasswordLogin, user?: string): Session | undefined {
  const [session, setSession] = useState<Session>();
  useEffect(() => {
    if (!user) return;
    const update = (change: (last: Session) => Partial<Session>) =>
      setSession((last) => (last?.harper === harper ? { ...last, ...change(last) } : last));
    const harper: Harper<Tables> = connect<Tables>({
      auth: login,
      offline: isSecureContext && {
        onStatus: (status) => update(() => ({ status })),
        onRefused: () => update((last) => ({ refusalCount: last.refusalCount + 1 })),
      },
    });
    setSession({ login, harper, status: {}, refusalCount: 0 });
    return () => {
      harper.close();
      setSession(undefined);
    };
  }, [login, user]);
  return user ? session : undefined;
}
