// The statements that a user has run, kept by this browser.
import { useState } from 'preact/hooks';

export interface PastStatement { sql: string; at: number }

const mostKept = 50, mostCharacters = 20_000;

function read(key: string): PastStatement[] {
  try {
    return JSON.parse(localStorage.getItem(key) ?? '[]');
  } catch {
    return [];
  }
}

export function usePast(user: string) {
  const key = `harper.statements.${user}`;
  const [past, setPast] = useState(() => read(key));
  function keep(all: PastStatement[]) {
    setPast(all);
    localStorage.setItem(key, JSON.stringify(all));
  }
  return {
    past,
    remember: (sql: string) => sql.length <= mostCharacters && keep([{ sql, at: Date.now() }, ...read(key).filter(old => old.sql !== sql)].slice(0, mostKept)),
    forget: () => keep([]),
  };
}
