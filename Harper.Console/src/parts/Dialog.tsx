import { type LucideIcon, X } from 'lucide-preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Children, IconButton } from './basics';
import { Form, type FormProps } from './Form';
import { type Outcome, tell } from './Warnings';

interface DialogProps extends Children {
  title: string;
  side?: boolean;
  /** Closing would lose what was typed, so it asks first. */
  edited?: boolean;
  onClose(): void;
}

/** The browser's own dialog keeps the focus inside and gives it back. */
export function Dialog({ title, side, edited, onClose, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [asks, setAsks] = useState(false);
  const leave = () => (edited ? setAsks(true) : onClose());
  useLayoutEffect(() => {
    const element = dialog.current!;
    element.showModal();
    return () => element.close();
  }, []);

  // Browsers let a page refuse only the first of several Escapes in their event `cancel`, so the key itself is taken.
  function onKeyDown(event: KeyboardEvent) {
    if (event.key !== 'Escape') return;
    event.preventDefault();
    event.stopPropagation();
    leave();
  }
  return (
    <dialog ref={dialog} class={side ? 'side' : undefined} aria-label={title} onKeyDown={onKeyDown}
      onClose={event => event.currentTarget.isConnected && onClose()}>
      <div class="heading"><h2>{title}</h2><IconButton Icon={X} label="Close" onClick={leave} /></div>
      <div class="body">{children}</div>
      {asks && (
        <Question title="Discard your changes?" submit="Discard" danger cancel="Keep editing" action={async () => onClose()} onClose={() => setAsks(false)}>
          <p>What you have typed is not saved.</p>
        </Question>
      )}
    </dialog>
  );
}

interface QuestionProps extends Omit<FormProps, 'buttons'> { title: string; side?: boolean; cancel?: string; onClose(): void }

/** A form in a dialog. One at the side is long, so it does not let go of what was typed without asking. */
export function Question({ title, side, cancel = 'Cancel', onClose, ...form }: QuestionProps) {
  const [edited, setEdited] = useState(false);
  return (
    <Dialog title={title} side={side} edited={side && edited} onClose={onClose}>
      <Form {...form} onEdit={() => setEdited(true)} buttons={<button type="button" onClick={onClose}>{cancel}</button>} />
    </Dialog>
  );
}

interface CommandProps extends Children {
  label: string;
  title?: string;
  /** The button's name for screen readers, where many rows have the same label. */
  name?: string;
  Icon?: LucideIcon;
  look?: 'primary' | 'quiet';
  side?: boolean;
  danger?: boolean;
  /** The dialog is open from the beginning, because a link led here. */
  opened?: boolean;
  submit: string;
  /** Returns what the user is told. */
  action(...fields: Parameters<FormProps['action']>): Promise<Outcome>;
  onDone?(): void;
  onClose?(): void;
}

/** A button for a change: it first says what will happen, and asks for what the change needs. */
export function Command({ label, title = label, name, Icon, look, opened = false, action, onDone, onClose, ...form }: CommandProps) {
  const [open, setOpen] = useState(opened);
  const close = () => { setOpen(false); onClose?.(); };
  const carryOut: FormProps['action'] = async (...fields) => {
    tell(await action(...fields));
    close();
    onDone?.();
  };
  return (
    <>
      <button type="button" class={look} aria-label={name} aria-haspopup="dialog" onClick={() => setOpen(true)}>{Icon && <Icon />}{label}</button>
      {open && <Question title={title} {...form} action={carryOut} onClose={close} />}
    </>
  );
}
