import type { FileAttribute, Key, Query, Selected } from '@harper-for-dotnet/client';
import { useContext, useEffect, useState } from 'react';
import { ReportContext, useSession } from './session';
import type { Tables } from './tables';

/**
 * The records of a query, kept current, with this device's waiting writes. Undefined until the first result.
 * With `keep` false, the result is not stored for use offline.
 */
export function useLive<Name extends keyof Tables>(table: Name, query: Query<Tables[Name]>, keep = true) {
  const { harper, login } = useSession();
  const report = useContext(ReportContext);
  const [records, setRecords] = useState<Selected<Tables[Name], '*'>[]>();
  // A query is a new object at each render, so its text decides whether it has changed.
  const queryText = JSON.stringify(query, (_, value) => (typeof value === 'bigint' ? `${value}n` : value));
  useEffect(() => {
    const onError = (error: Error) => login.user && report(error);
    return harper.table(table).live(query, (found) => setRecords([...found]), { keep, onError });
  }, [harper, login, report, table, queryText, keep]);
  return records;
}

/**
 * A local URL of a file, loaded again when its `tag` changes. The client keeps the files that were uploaded or seen.
 * Others are loaded when the network returns.
 */
export function useFileUrl<Name extends keyof Tables>(
  table: Name, key: Key<Tables[Name]>, attribute: FileAttribute<Tables[Name]>, tag?: string,
): string | undefined {
  const { harper, status: { isOnline } } = useSession();
  const [loaded, setLoaded] = useState<{ file: string; url: string }>();
  const file = `${table}/${key}.${attribute} ${tag}`;
  const isLoaded = loaded?.file === file;
  useEffect(() => {
    if (isLoaded) return;
    let isWanted = true;
    harper.table(table).fileUrl(key, attribute).then((url) => {
      if (url && isWanted) setLoaded({ file, url });
      else if (url) URL.revokeObjectURL(url);
    }, () => undefined);
    return () => { isWanted = false; };
  }, [harper, table, key, attribute, file, isLoaded, isOnline]);
  useEffect(() => () => loaded && URL.revokeObjectURL(loaded.url), [loaded]);
  return loaded?.url;
}

/** Runs what a person has asked for, and shows on the page why it has failed. */
export function useAction(): (work: () => Promise<unknown>) => Promise<unknown> {
  const report = useContext(ReportContext);
  return (work) => {
    report();
    return work().catch(report);
  };
}

/** Whether the service worker has stored a newer build than the one that is running. */
export function useHasUpdate(): boolean {
  const [hasUpdate, setHasUpdate] = useState(false);
  useEffect(() => {
    const notice = () => setHasUpdate(true);
    navigator.serviceWorker?.addEventListener('controllerchange', notice);
    return () => navigator.serviceWorker?.removeEventListener('controllerchange', notice);
  }, []);
  return hasUpdate;
}
