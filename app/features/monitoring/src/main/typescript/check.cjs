// Checks the types in the JSDoc comments of the console. .ci/lint-javascript installs the libraries and runs it.
//
//   node check.cjs OPENAPI_FILE...
//
// Two things are added to what tsc does. The types of the admin API are generated from its OpenAPI files, and html``
// templates are rewritten into calls, so that the props of a component are also checked where it is used.
const fs = require('node:fs');
const path = require('node:path');
const htm = require('htm');
const { default: openapiTypes, astToString } = require('openapi-typescript');
const ts = require('typescript');
const yaml = require('yaml');

const CONSOLE = path.join(__dirname, '../resources/io/scrimplb/app/monitoring/console');
const OPENAPI = path.join(__dirname, 'openapi.d.ts'); // It exists only in memory.
const PREACT = path.dirname(require.resolve('preact/package.json'));
const OPTIONS = {
  allowJs: true,
  checkJs: true,
  strict: true,
  noEmit: true,
  target: ts.ScriptTarget.ES2022,
  module: ts.ModuleKind.Preserve,
  lib: ['lib.es2022.d.ts', 'lib.dom.d.ts', 'lib.dom.iterable.d.ts'],
  types: [],
  paths: { preact: [path.join(PREACT, 'src/index.d.ts')], 'preact/hooks': [path.join(PREACT, 'hooks/src/index.d.ts')] },
  allowUmdGlobalAccess: true,
};

async function apiTypes(files) {
  const parts = files.map(file => yaml.parse(fs.readFileSync(file, 'utf8')));
  const merged = select => Object.assign({}, ...parts.map(select));
  const kinds = ['parameters', 'requestBodies', 'responses', 'schemas'];
  const components = Object.fromEntries(kinds.map(kind => [kind, merged(part => part.components?.[kind])]));
  return astToString(await openapiTypes({ ...merged(part => part), paths: merged(part => part.paths), components }));
}

/** Stands for the expression with this index while htm parses a template. */
const placeholder = index => `\0${index}\0`;
const PLACEHOLDER = /\0(\d+)\0/g;
const isExpression = value => /^\0\d+\0$/.test(value);

/** Returns the code for a child or the value of an attribute. It still has placeholders. */
function codeOf(value) {
  if (typeof value === 'object') return callOf(value);
  if (isExpression(value)) return `(${value})`;
  if (value === true) return 'true';
  return `\`${value.replace(/\s+/g, ' ').replace(PLACEHOLDER, expression => `\${${expression}}`)}\``;
}

function callOf({ tag, attributes, children }) {
  const props = Object.entries(attributes ?? {}).map(([name, value]) => {
    // Preact takes the key for itself, so it is no prop.
    if (name === 'key') return `...keyed(${codeOf(value)})`;
    return isExpression(name) ? `...(${name})` : `'${name}': ${codeOf(value)}`;
  });
  if (children.length) props.push(`children: view(${children.map(codeOf)})`);
  if (!isExpression(tag)) return `element({${props}})`;
  return props.length ? `${tag}({${props}})` : `withoutProps(${tag})`;
}

/** Returns the code of a template as calls. Each expression stays on its line, so errors have the right number. */
function templateCode(node, file) {
  const { head = node.template, templateSpans: spans = [] } = node.template;
  const texts = [head.text, ...spans.map(span => span.literal.text)];
  const values = spans.map((_, i) => (texts[i].endsWith('...') ? { [placeholder(i)]: true } : placeholder(i)));
  const roots = htm.bind((tag, attributes, ...children) => ({ tag, attributes, children }))(texts, ...values);
  const lineAt = position => file.getLineAndCharacterOfPosition(position).line;
  let line = lineAt(node.getStart(file));
  const code = `view(${[roots].flat().map(codeOf)}`.replace(PLACEHOLDER, (_, i) => {
    const { expression } = spans[i];
    const gap = '\n'.repeat(lineAt(expression.pos) - line);
    line = lineAt(expression.end);
    return gap + withoutTemplates(expression, file);
  });
  return `${code}${'\n'.repeat(lineAt(node.end) - line)})`;
}

function withoutTemplates(root, file) {
  let code = '';
  let copied = root.pos;
  function visit(node) {
    if (ts.isTaggedTemplateExpression(node) && node.tag.getText(file) === 'html') {
      code += file.text.slice(copied, node.getStart(file)) + templateCode(node, file);
      copied = node.end;
    } else {
      ts.forEachChild(node, visit);
    }
  }
  visit(root);
  return code + file.text.slice(copied, root.end);
}

/** Finds the fields that are read from a value of the type any, where a misspelt name would go unnoticed. */
function uncheckedFields(file, checker) {
  const found = [];
  function visit(node) {
    const isField = ts.isPropertyAccessExpression(node) || ts.isElementAccessExpression(node);
    const owner = isField ? node.expression : ts.isObjectBindingPattern(node) && node;
    if (owner && checker.getTypeAtLocation(owner) === checker.getAnyType()) {
      found.push({ file, start: node.getStart(file), messageText: `'${owner.getText(file)}' needs a type.` });
    }
    ts.forEachChild(node, visit);
  }
  visit(file);
  return found;
}

function describe({ file, start, messageText }) {
  const place = file ? `${path.basename(file.fileName)}:${file.getLineAndCharacterOfPosition(start).line + 1}: ` : '';
  return place + ts.flattenDiagnosticMessageText(messageText, '\n');
}

async function main() {
  const sources = new Map([[OPENAPI, await apiTypes(process.argv.slice(2))]]);
  for (const name of [...ts.sys.readDirectory(CONSOLE, ['.js']), ...ts.sys.readDirectory(__dirname, ['.d.ts'])]) {
    const file = ts.createSourceFile(name, fs.readFileSync(name, 'utf8'), OPTIONS.target);
    sources.set(name, withoutTemplates(file, file));
  }
  const host = {
    ...ts.createCompilerHost(OPTIONS),
    fileExists: name => sources.has(name) || ts.sys.fileExists(name),
    getSourceFile: (name, options) => ts.createSourceFile(name, sources.get(name) ?? ts.sys.readFile(name), options),
  };
  const program = ts.createProgram([...sources.keys()], OPTIONS, host);
  const errors = [...sources.keys()]
    .map(name => program.getSourceFile(name))
    .flatMap(file => [...ts.getPreEmitDiagnostics(program, file), ...uncheckedFields(file, program.getTypeChecker())]);
  for (const error of errors) console.error(describe(error));
  process.exitCode = errors.length ? 1 : 0;
}

main();
