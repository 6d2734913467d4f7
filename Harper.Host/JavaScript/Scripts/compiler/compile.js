// Runs beside TypeScript's compiler, in no application's isolate: see TypeScriptCompiler.cs.
const compiler = globalThis['ts'];
const DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const OPTIONS = { target: compiler.ScriptTarget.ES2022, module: compiler.ModuleKind.Preserve, removeComments: true, sourceMap: true, newLine: 1 };

function numbersOf(segment) {
	const numbers = [];
	let [value, shift] = [0, 0];
	for (const letter of segment) {
		const digit = DIGITS.indexOf(letter);
		[value, shift] = [value | ((digit & 31) << shift), shift + 5];
		if (digit & 32) continue;
		numbers.push(value & 1 ? -(value >>> 1) : value >>> 1);
		[value, shift] = [0, 0];
	}
	return numbers;
}

/** For each line of the output, the line and column of the source at which it begins; nothing for a line that the compiler has made up. */
function origins(mappings) {
	let [line, column] = [0, 0];
	return mappings.split(';').map((segments) => segments.split(',').map(numbersOf).filter((numbers) => numbers.length >= 4)
		.map(([, , down, right]) => ({ line: (line += down), column: (column += right) }))[0]);
}

/** The lines that begin within a text, where every space counts. */
function linesWithinTexts(code) {
	const [file, lines] = [compiler.createSourceFile('output.js', code, compiler.ScriptTarget.Latest), new Set()];
	const lineAt = (position) => file.getLineAndCharacterOfPosition(position).line;
	(function visit(node) {
		if (!compiler.isStringLiteralLike(node) && !compiler.isTemplateLiteralToken(node)) return void compiler.forEachChild(node, visit);
		for (let line = lineAt(node.getStart(file)) + 1; line <= lineAt(node.end); line++) lines.add(line);
	})(file);
	return lines;
}

/** Puts each line of the output where its source stands, so that errors name the author's lines. The output ends all statements with semicolons. */
function onLinesOfSource(code, mappings) {
	const [places, withinTexts, lines] = [origins(mappings), linesWithinTexts(code), ['']];
	code.split('\n').forEach((text, at) => {
		if (withinTexts.has(at)) return void lines.push(text);
		while (lines.length <= places[at]?.line) lines.push('');
		lines.push((lines.at(-1) === '' ? lines.pop().padEnd(places[at]?.column ?? 0) : `${lines.pop()} `) + text.trimStart());
	});
	return lines.join('\n');
}

globalThis['compile'] = (fileName, text) => {
	if (/\.d\.[cm]?ts$/.test(fileName)) return '';
	const result = compiler.transpileModule(text.replace(/^#!/, '//'), { fileName, compilerOptions: OPTIONS, reportDiagnostics: true });
	const errors = result.diagnostics.filter(({ file }) => file).map(({ file, start, messageText }) => {
		const { line, character } = file.getLineAndCharacterOfPosition(start);
		return `${compiler.flattenDiagnosticMessageText(messageText, ' ')} at ${fileName}:${line + 1}:${character + 1}`;
	});
	if (errors.length > 0) throw new SyntaxError(errors.slice(0, 10).join('; '));
	return onLinesOfSource(result.outputText.replace(/\/\/# sourceMappingURL=[^\n]*$/, ''), JSON.parse(result.sourceMapText).mappings);
};
