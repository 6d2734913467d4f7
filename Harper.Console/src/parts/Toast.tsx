import { useEffect, useState } from 'preact/hooks';
import { capital } from '../format';

let show: ((message: { text: string }) => void) | undefined;

/** Says for a few seconds what was done. Failures are not told this way: they stay where they happened. */
export const toast = (text: string) => show?.({ text: capital(text) });

export function Toast() {
  const [message, setMessage] = useState<{ text: string }>();
  show = setMessage;
  useEffect(() => {
    const timer = setTimeout(() => setMessage(undefined), 6000);
    return () => clearTimeout(timer);
  }, [message]);
  return <div class="toast" role="status">{message && <p>{message.text}</p>}</div>;
}
