// An ES module that stands for a CommonJS module must name its exports before anything runs. The importer's statement says which ones it needs.
const STATEMENT = /(?:^|[;}\n])[ \t]*(?:import\s*|(?:import|export)\s+(?:[\w$]+\s+|(?:[\w$]+\s*,\s*)?\{([\w$\s,]*)\}\s*)from\s*)$/;
const LONGEST_STATEMENT = 4000;

/**
 * @param {string} text the source of the importing module
 * @param {string} specifier
 * @returns {string[] | undefined} the names beside the default; nothing if it needs all, as `import * as` does, or if its text leaves a doubt
 */
function importedNames(text, specifier) {
	const places = ["'", '"'].flatMap((mark) => [text.indexOf(mark + specifier + mark), text.lastIndexOf(mark + specifier + mark)]).filter((at) => at >= 0);
	if (new Set(places).size !== 1) return undefined;
	const statement = STATEMENT.exec(text.slice(Math.max(0, places[0] - LONGEST_STATEMENT), places[0]).replace(/(import|export)\{/g, '$1 {'));
	if (!statement) return undefined;
	const names = (statement[1] ?? '').split(',').map((part) => part.trim().split(/\s/)[0]);
	return [...new Set(names)].filter((name) => name !== '' && name !== 'default');
}

module.exports = { importedNames };
