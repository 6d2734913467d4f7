// An exported class answers under its name: GET /Topic/work gives the texts of the notes about work.
export class Topic extends Resource {
	async get() {
		const texts = [];
		for await (const note of tables.Note.search({ conditions: [{ attribute: 'topic', value: this.getId() }] })) texts.push(note.text);
		return texts;
	}
}
