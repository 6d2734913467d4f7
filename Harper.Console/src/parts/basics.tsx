import { Check, CircleAlert, Copy, Info, type LucideIcon, Search } from 'lucide-preact';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { capital } from '../format';
import type { Live } from '../node/live';

export type Tone = 'good' | 'busy' | 'warning' | 'error' | 'neutral';
export interface Children { children?: ComponentChildren }

export const Badge = ({ tone = 'neutral', children }: Children & { tone?: Tone }) => <span class={`badge ${tone}`}>{children}</span>;
export const Status = ({ tone, children }: Children & { tone: Tone }) => <span class={`status ${tone}`}>{children}</span>;

export function Notice({ tone, children }: Children & { tone: Tone }) {
  const Icon = tone === 'neutral' ? Info : tone === 'good' ? Check : CircleAlert;
  return <div class={`notice ${tone}`} role={tone === 'error' ? 'alert' : undefined}><Icon /><p>{children}</p></div>;
}

export const Failure = ({ error }: { error?: string }) => (error ? <Notice tone="error">{capital(error)}</Notice> : null);

export function Card({ title, about, actions, children }: Children & { title: string; about?: string; actions?: ComponentChildren }) {
  return (
    <section class="card">
      <header>
        <div><h2>{title}</h2>{about && <p class="muted">{about}</p>}</div>
        {actions && <div class="actions">{actions}</div>}
      </header>
      {children}
    </section>
  );
}

export function Empty({ Icon, title, children }: Children & { Icon: LucideIcon; title: string }) {
  return <div class="empty"><Icon /><strong>{title}</strong>{children && <p class="muted">{children}</p>}</div>;
}

/** Shows an answer, the wait for it, or why there is none. */
export function Answer<T>({ of: { data, error }, children }: { of: Pick<Live<T>, 'data' | 'error'>; children(data: T): ComponentChildren }) {
  return <><Failure error={error} />{data !== undefined ? children(data) : !error && <p class="loading">Loading…</p>}</>;
}

export function IconButton({ Icon, label, disabled, onClick }: { Icon: LucideIcon; label: string; disabled?: boolean; onClick(): void }) {
  // A button that is really disabled would drop the focus of a keyboard, for example on the last page.
  return <button type="button" class="icon" aria-label={label} title={label} aria-disabled={disabled} onClick={() => disabled || onClick()}><Icon /></button>;
}

export function SearchBox({ label, value, onInput }: { label: string; value: string; onInput(text: string): void }) {
  return <div class="search"><Search /><input type="search" aria-label={label} placeholder={label} value={value} onInput={event => onInput(event.currentTarget.value)} /></div>;
}

export function Select({ label, value, options, onChange }: { label: string; value: string; options: (string | [string, string])[]; onChange(value: string): void }) {
  return (
    <select aria-label={label} value={value} onChange={event => onChange(event.currentTarget.value)}>
      {options.map(option => (typeof option === 'string' ? [option, option] : option)).map(([key, text]) => <option key={key} value={key}>{text}</option>)}
    </select>
  );
}

interface SegmentsProps<T> { label: string; value: T; options: readonly NoInfer<T>[]; onChange(value: NoInfer<T>): void }

export function Segments<T extends string>({ label, value, options, onChange }: SegmentsProps<T>) {
  return (
    <div class="segments" role="group" aria-label={label}>
      {options.map(option => <button key={option} type="button" aria-pressed={option === value} onClick={() => onChange(option)}>{option}</button>)}
    </div>
  );
}

export function Facts({ of }: { of: [name: string, value: ComponentChildren][] }) {
  return <dl class="facts">{of.map(([name, value]) => value != null && <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}</dl>;
}

/** Without a share the bar only shows that work goes on. */
export function Progress({ label, share }: { label: string; share?: number }) {
  const done = share === undefined ? undefined : Math.round(100 * Math.min(1, share));
  return <div class="progress" role="progressbar" aria-label={label} aria-valuenow={done}><div style={{ width: `${done ?? 30}%` }} /></div>;
}

/** Browsers offer their clipboard only to pages that came over TLS or from the same machine. */
export function Code({ text }: { text: string }) {
  const [copied, setCopied] = useState<string>();
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text));
  return <div class="code"><pre>{text}</pre>{isSecureContext && <IconButton Icon={copied === text ? Check : Copy} label={copied === text ? 'Copied' : 'Copy'} onClick={copy} />}</div>;
}
