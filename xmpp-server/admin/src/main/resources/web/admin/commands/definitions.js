// The console commands as `help --json` describes them: their parameters and command-line syntax.

import {fetchCommands, readOnly} from '../api.js';

/**
 * @typedef {object} Parameter
 * @property {string} name an option's name begins with two hyphens
 * @property {'text' | 'number' | 'time' | 'file' | 'secret' | 'flag'} type
 * @property {boolean} required
 * @property {boolean} repeated
 * @property {string[]} [words] the allowed values
 *
 * @typedef {object} CommandDefinition
 * @property {string} words
 * @property {string} summary
 * @property {'look' | 'change'} right
 * @property {Parameter[]} arguments
 * @property {Parameter[]} options
 */

/** @type {CommandDefinition[]} */
let cached = [];

/** Returns the commands that the user may run. The list is fetched once per page load. */
export async function commandDefinitions() {
  if (!cached.length) cached = (await fetchCommands()).commands;
  return cached.filter((definition) => definition.right === 'look' || !readOnly);
}

/** @param {Parameter} parameter */
export const isOption = (parameter) => parameter.name.startsWith('--');

/**
 * Returns whether the parameter is an option for a secret file. The form asks for the secret itself instead.
 * @param {Parameter} parameter
 */
export const isSecretFile = (parameter) => parameter.type === 'file' && /^--(password|secret|token)-file$/.test(parameter.name);

/**
 * Returns the parameter's field name in the API.
 * @param {Parameter} parameter
 */
export const fieldOf = (parameter) =>
  parameter.words?.length ? 'value' : isOption(parameter) ? parameter.name.replace(/^--|-file$/g, '') : parameter.name;

/** @param {CommandDefinition} definition */
export const parametersOf = (definition) => [...definition.arguments, ...definition.options];

/** @param {Parameter} parameter */
export const isSecret = (parameter) => parameter.type === 'secret' || isSecretFile(parameter);

/** Matches commands that delete something or interrupt service. */
const DESTRUCTIVE = /(^| )(del|delete|remove|destroy|disconnect|end|end-access|disable|reset|forget|resume|retire|revoke|restart|drain|realm|withdraw|set-secret|credentials|short_term_credentials)$/;
/** The commands that are harmless without the option `--force`. */
const DESTRUCTIVE_IF_FORCED = /^(backup rollback|site takeover|.* retire-secret)$/;

/**
 * Returns whether the command needs confirmation.
 * @param {CommandDefinition} definition
 * @param {Record<string, unknown>} fields
 */
export function isDangerous({right, words}, fields) {
  const endsDrain = words.endsWith(' drain') && Object.values(fields).includes('off');
  return right === 'change' && !endsDrain && (DESTRUCTIVE.test(words) || 'drop-data' in fields || (DESTRUCTIVE_IF_FORCED.test(words) && 'force' in fields));
}

/**
 * Returns the file name of an uploaded file, or the value itself.
 * @param {unknown} value
 */
export const displayName = (value) => /^data:;name=([^;]*)/.exec(String(value))?.[1] || (String(value).includes('\n') ? 'FILE' : String(value));

/** @param {string} word */
const quoted = (word) => (/^[\w.,:;/@%+=-]+$/.test(word) ? word : `"${word.replaceAll('"', '\\"')}"`);

/**
 * Returns the equivalent console command, without secrets.
 * @param {CommandDefinition} definition
 * @param {Record<string, unknown>} fields
 */
export function toCommandLine(definition, fields) {
  const line = [definition.words];
  for (const parameter of parametersOf(definition)) {
    const value = fields[fieldOf(parameter)];
    if (value === undefined) continue;
    if (isOption(parameter)) line.push(parameter.name);
    if (isSecretFile(parameter)) line.push('-');
    else if (parameter.type === 'secret') line.push('…');
    else if (parameter.type === 'file') line.push(displayName(value));
    else if (parameter.type !== 'flag') line.push(...(Array.isArray(value) ? value : [value]).map((each) => quoted(String(each))));
  }
  return line.join(' ');
}
