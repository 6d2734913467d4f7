import { type LucideIcon, X } from 'lucide-preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Children, IconButton } from './basics';
import { Form, type FormProps } from './Form';
import { toast } from './Toast';

/** The browser's own dialog keeps the focus inside, closes on Escape, and gives the focus back. */
export function Dialog({ title, side, onClose, children }: Children & { title: string; side?: boolean; onClose(): void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current!;
    element.showModal();
    return () => element.close();
  }, []);
  return (
    <dialog ref={dialog} class={side ? 'side' : undefined} aria-label={title} onClose={event => event.currentTarget.isConnected && onClose()}>
      <div class="heading"><h2>{title}</h2><IconButton Icon={X} label="Close" onClick={onClose} /></div>
      <div class="body">{children}</div>
    </dialog>
  );
}

interface CommandProps extends Children {
  label: string;
  title?: string;
  Icon?: LucideIcon;
  danger?: boolean;
  submit: string;
  /** Returns what the user is told. */
  action(...fields: Parameters<FormProps['action']>): Promise<{ message: string }>;
  onDone?(): void;
}

/** A button for a change: it first says what will happen, and asks for what the change needs. */
export function Command({ label, title = label, Icon, action, onDone, ...form }: CommandProps) {
  const [open, setOpen] = useState(false);
  const close = () => setOpen(false);
  const carryOut: FormProps['action'] = async (...fields) => {
    toast((await action(...fields)).message);
    close();
    onDone?.();
  };
  return (
    <>
      <button type="button" aria-haspopup="dialog" onClick={() => setOpen(true)}>{Icon && <Icon />}{label}</button>
      {open && <Dialog title={title} onClose={close}><Form {...form} action={carryOut} buttons={<button type="button" onClick={close}>Cancel</button>} /></Dialog>}
    </>
  );
}
