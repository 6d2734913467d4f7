// Shows a record as properties of an object, and finds out what the code has assigned to them.
const { fingerprint, decode } = require('harper/values');

/** The original's nested objects have `set`. It is hidden from all that lists attributes, and gives way to an attribute of that name. */
const SETTER = {
	configurable: true,
	get: () => setMember,
	set(value) { setMember.call(this, 'set', value); },
};

function setMember(name, value) {
	Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
}

function withSetter(value) {
	if (typeof value !== 'object' || value === null) return value;
	const isObject = Object.getPrototypeOf(value) === Object.prototype;
	if (isObject || Array.isArray(value)) for (const inner of Object.values(value)) withSetter(inner);
	return isObject && !Object.hasOwn(value, 'set') && Object.isExtensible(value) ? Object.defineProperty(value, 'set', SETTER) : value;
}

class RecordView {
	#object;
	/** The fields of the application's class, which are no attributes. */
	#fields;
	#saved;
	entry;

	constructor(object) {
		this.#object = object;
		this.#fields = Object.keys(object);
	}

	/** An attribute never hides a method, or a client could switch off allowRead by writing an attribute of that name. */
	#isShown(name) {
		return !(name in Object.getPrototypeOf(this.#object)) && !this.#fields.includes(name);
	}

	/** Whether the code has assigned a value to the name of a method. Only code can, so that value is meant for the record. */
	#isOverMethod(name) {
		return Object.hasOwn(this.#object, name) && typeof this.#object[name] !== 'function' && !this.#fields.includes(name)
			&& name in Object.getPrototypeOf(this.#object) && typeof Object.getPrototypeOf(this.#object)[name] === 'function';
	}

	#isAssigned(name) {
		return this.#isShown(name) || this.#isOverMethod(name);
	}

	show(entry) {
		for (const name in this.entry?.record) if (this.#isAssigned(name)) delete this.#object[name];
		for (const name in entry?.record) if (this.#isOverMethod(name)) delete this.#object[name];
		this.entry = entry;
		this.#saved = undefined;
		for (const name in entry?.record) if (this.#isShown(name)) this.#object[name] = withSetter(entry.record[name]);
	}

	/** Shows a record, and forgets all that was assigned. */
	reset(entry) {
		for (const name of Object.keys(this.#object)) if (this.#isAssigned(name)) delete this.#object[name];
		this.show(entry);
	}

	get(name) {
		const holder = this.#isAssigned(name) ? this.#object : this.entry?.record;
		return holder && Object.hasOwn(holder, name) ? holder[name] : undefined;
	}

	set(name, value) {
		if (this.#isAssigned(name)) this.#object[name] = value;
		else this.entry = { ...this.entry, record: { ...this.entry?.record, [name]: value } };
	}

	/** Sets a value that is written already. */
	setSaved(name, value) {
		this.set(name, value);
		this.#savedTexts().set(name, fingerprint(value));
	}

	toRecord() {
		const record = { ...this.entry?.record };
		for (const name in record) if (this.#isShown(name) && !Object.hasOwn(this.#object, name)) delete record[name];
		for (const name of Object.keys(this.#object)) if (this.#isAssigned(name)) record[name] = this.#object[name];
		return record;
	}

	/** The attributes that have changed since the last call, also within; nothing if there are none. */
	takeChanges() {
		const saved = this.#savedTexts();
		const record = this.toRecord();
		const changes = [...new Set([...Object.keys(record), ...saved.keys()])].filter((name) => {
			const [before, now] = [saved.get(name), fingerprint(record[name])];
			saved.set(name, now);
			return before !== now;
		});
		return changes.length > 0 ? Object.fromEntries(changes.map((name) => [name, record[name] ?? null])) : undefined;
	}

	#savedTexts() {
		return (this.#saved ??= new Map(Object.entries(this.entry?.text ? decode(this.entry.text)[0] : {}).map(([name, value]) => [name, fingerprint(value)])));
	}
}

module.exports = { RecordView };
