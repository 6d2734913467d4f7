// Adds a question in Django's admin with the machine's chromium, and prints all questions. It logs in only if the cookies of its last run are gone.
// The arguments are the address of the site, the text of the question, and a file for the cookies.
const { execSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const { chromium } = require('playwright-core');

/** @type {(site: string, text: string, cookies: string) => Promise<void>} */
async function main(site, text, cookies) {
	const executablePath = execSync('command -v "${CHROMIUM:-chromium}"').toString().trim();
	const args = ['--disable-gpu', '--disable-quic', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*'];
	const browser = await chromium.launch({ executablePath, args });
	try {
		const isKnown = existsSync(cookies);
		const page = await browser.newPage(isKnown ? { storageState: cookies } : {});
		page.setDefaultTimeout(120_000);
		await page.goto(`${site}/admin/polls/question/add/`);
		if (!isKnown) {
			await page.getByLabel('Username').fill('ann');
			await page.getByLabel('Password').fill('secret');
			await page.getByRole('button', { name: 'Log in' }).click();
		}
		await page.getByLabel('Text').fill(text);
		await page.getByRole('button', { name: 'Save', exact: true }).click();
		await page.getByText('was added successfully').waitFor();
		console.log((await page.locator('.field-text').allInnerTexts()).join(' '));
		await page.context().storageState({ path: cookies });
	} finally {
		await browser.close();
	}
}

void main(...process.argv.slice(2));
