import type { ComponentChildren } from 'preact';
import type { Children } from './basics';

/** A part of a card with a heading of its own. */
export function Section({ title, about, actions, children }: Children & { title: string; about: ComponentChildren; actions?: ComponentChildren }) {
  return (
    <section>
      <header><div><h3>{title}</h3><p class="muted">{about}</p></div>{actions && <div class="actions">{actions}</div>}</header>
      {children}
    </section>
  );
}
