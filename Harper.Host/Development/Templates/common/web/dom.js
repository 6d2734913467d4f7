// Three helpers, in place of a framework.

export const find = (selector, within = document) => within.querySelector(selector);

/** Makes an event handler that does the work, one at a time, and shows on the page why it has failed. */
export const action = (work, describe = (error) => error.message) => async (event) => {
  const target = event.currentTarget;
  if (event.type === 'submit' || target.ariaBusy) event.preventDefault();
  if (target.ariaBusy) return;
  target.ariaBusy = 'true';
  find('#problem').textContent = '';
  try {
    await work(event);
  } catch (error) {
    find('#problem').textContent = describe(error);
  }
  target.ariaBusy = null;
};

/** Gives a list one copy of its template for each record. A row that stays is not made anew, so it keeps the focus. */
export function draw(list, records, fill, key = 'id') {
  const rows = new Map([...list.children].map((row) => [row.key, row]));
  const keys = records.map((record) => String(record[key]));
  for (const row of rows.values()) if (!keys.includes(row.key)) row.remove();
  records.forEach((record, place) => {
    const row = rows.get(keys[place]) ?? document.importNode(find(`#${list.id}-row`).content.firstElementChild, true);
    row.key = keys[place];
    fill(row, record);
    if (list.children[place] !== row) list.insertBefore(row, list.children[place] ?? null);
  });
}
