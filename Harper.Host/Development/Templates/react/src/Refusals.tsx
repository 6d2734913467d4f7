import type { RefusedWrite } from '@harper-for-dotnet/client';
import { useContext, useEffect, useState } from 'react';
import { Form } from './Form';
import { useAction } from './hooks';
import { describeRefusal } from './messages';
import { ReportContext, useSession } from './session';

/** A write that the node has refused stays on this device, with its picture, until it is sent again or discarded. */
export function Refusals() {
  const { harper, status, refusalCount } = useSession();
  const report = useContext(ReportContext);
  const [refusals, setRefusals] = useState<RefusedWrite[]>([]);
  useEffect(() => {
    if (status.refused === undefined) return;
    let isWanted = true;
    harper.device.then((device) => device.refused())
      .then((found) => isWanted && setRefusals(found), (error: Error) => isWanted && report(error));
    return () => { isWanted = false; };
  }, [harper, report, status.refused, refusalCount]);

  if (refusals.length === 0) return null;
  return (
    <section id="unsaved" className="card" aria-label="Not saved">
      <h2>Not saved</h2>
      <ul>{refusals.map((refusal) => <RefusalRow key={refusal.id} refusal={refusal} />)}</ul>
    </section>
  );
}

function RefusalRow({ refusal }: { refusal: RefusedWrite }) {
  const { harper } = useSession();
  const run = useAction();
  const { id, changes: [first, ...others], error } = refusal;
  const { title, picture } = first.value;

  async function resend(fields: FormData) {
    const value = { ...first.value };
    if (title) value.title = fields.get('title');
    if (picture && !fields.has('keep')) delete value.picture;
    const device = await harper.device;
    await device.correct(id, [{ ...first, value }, ...others]);
    await device.resend([id]);
  }
  return (
    <li>
      <p role="alert" title={error.message}>{describeRefusal(refusal)}</p>
      <Form className="line" onSend={resend}>
        {!!title && <input name="title" aria-label="Corrected title" defaultValue={String(title)} maxLength={500} required />}
        {!!picture && <label className="check"><input name="keep" type="checkbox" defaultChecked /> With picture</label>}
        <button>Send again</button>
        <button type="button" className="quiet" onClick={() => run(async () => (await harper.device).discard([id]))}>Discard</button>
      </Form>
    </li>
  );
}
