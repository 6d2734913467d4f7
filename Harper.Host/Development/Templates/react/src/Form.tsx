import { type ComponentProps, type SyntheticEvent, useState } from 'react';
import { useAction } from './hooks';

type FormProps = ComponentProps<'form'> & { onSend(fields: FormData): Promise<unknown> };

/** A form that is sent once at a time, and keeps what was typed when that fails. */
export function Form({ onSend, ...props }: FormProps) {
  const run = useAction();
  const [isBusy, setBusy] = useState(false);

  async function submit(event: SyntheticEvent<HTMLFormElement, SubmitEvent>) {
    event.preventDefault();
    if (isBusy) return;
    const form = event.currentTarget;
    setBusy(true);
    await run(() => onSend(new FormData(form, event.nativeEvent.submitter)).then(() => form.reset()));
    setBusy(false);
  }
  return <form {...props} aria-busy={isBusy || undefined} onSubmit={submit} />;
}
