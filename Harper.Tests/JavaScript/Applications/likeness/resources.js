import { run } from './cases.mjs';

export class Likeness extends Resource {
	async get() {
		return { contentType: 'text/plain', data: await run() };
	}
}
