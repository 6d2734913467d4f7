import { run } from './cases.mjs';
import * as streams from './streams.mjs';

export class Likeness extends Resource {
	async get() {
		return { contentType: 'text/plain', data: await (this.getId() === 'streams' ? streams.run() : run()) };
	}
}
