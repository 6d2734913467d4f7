// Escapes the query of a URL for the package whatwg-url. Queries are always UTF-8 here, so the tables of older encodings are not needed.
const escaped = (letter) => (letter < '\x80' ? `%${letter.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}` : encodeURIComponent(letter));

/** @param {string} unsafe the printable letters of ASCII that are escaped too */
const percentEncodeAfterEncoding = (_encoding, text, unsafe) =>
	text.replace(/[^a-zA-Z\d=&]/gu, (letter) => (letter < ' ' || letter > '~' || unsafe.includes(letter) ? escaped(letter) : letter));

module.exports = { percentEncodeAfterEncoding };
