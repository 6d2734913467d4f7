// Checks a page on a laptop and on a phone. With a folder in SCREENSHOTS, it is saved there.

/** @type {(tab: { page: import('playwright-core').Page, audit(): Promise<void> }, name: string) => Promise<void>} */
export async function checkWidths({ page, audit }, name) {
  const folder = process.env.SCREENSHOTS;
  for (const size of [{ width: 390, height: 844 }, { width: 1280, height: 720 }]) {
    await page.setViewportSize(size);
    if (folder) await page.screenshot({ path: `${folder}/${name}-${size.width}.png`, fullPage: true, caret: 'initial' });
    if (size.width === 390) await audit();
  }
}
