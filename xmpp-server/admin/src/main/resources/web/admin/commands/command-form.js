// The list of console commands, and a form for each.
import {byId, el, fill} from '../../shared/dom.js';
import {commandLine, english} from '../../shared/components.js';
import {renderResult} from './command-result.js';
import {hasText, loadTexts, t} from '../../shared/i18n.js';
import {ApiError, execute, explain, fileContent, notesOf, query} from '../api.js';
import {ownAccountWarningFor} from '../own-account.js';
import {generateSecret, requireSame} from '../secret-input.js';
import {confirmCommand} from './confirm.js';
import {fieldOf, isDangerous, isSecret, parametersOf, toCommandLine, commandDefinitions} from './definitions.js';

/**
 * @typedef {import('./definitions.js').CommandDefinition} CommandDefinition
 * @typedef {import('./definitions.js').Parameter} Parameter
 */

/** The commands that also find a file in the node's directory of certificates. The others need its content. */
const READS_NODE_FILES = /^(pki \w+|(xmpp|turn) certs|xmpp multi_domain add|edge publish)$/;
/** The commands that encrypt with a new passphrase, so that a mistyped one would lose the data. */
const SETS_PASSPHRASE = /^backup (snapshot|schedule set)$/;
/** The commands whose password or secret the operator may choose freely. */
const SETS_SECRET = /(user (add|passwd)|-secret|component add)$/;

/** @param {CommandDefinition} definition */
const address = (definition) => `#/do/${definition.words.replaceAll(' ', '/')}`;

/** @param {HTMLElement} page */
export async function showCommands(page) {
  document.title = `${t('commands')} · Trestle`;
  const all = await commandDefinitions();
  const found = el('ul', {class: 'verbs'});
  const word = el('input', {id: 'word', type: 'search', autocomplete: 'off', placeholder: 'callbridge', oninput: () => show()});
  function show() {
    const wanted = word.value.trim().toLowerCase().split(/\s+/);
    const near = all.filter((definition) => wanted.every((each) => `${definition.words} ${definition.summary}`.toLowerCase().includes(each)));
    fill(found, ...near.map((definition) => el('li', {}, el('a', {href: address(definition)}, el('code', {}, definition.words), el('span', {class: 'soft small'}, english(definition.summary))))),
      near.length ? null : el('li', {class: 'soft'}, t('commands.none')));
  }
  show();
  fill(page, el('div', {class: 'sheet wide'}, el('h1', {tabindex: '-1'}, t('commands')), el('p', {class: 'lead'}, t('commands.lead')),
    el('div', {class: 'field'}, el('label', {for: 'word'}, t('commands.find')), word), found));
}

/**
 * Shows a command's form, prefilled from the URL. A read-only command without required arguments runs immediately.
 * @param {HTMLElement} page
 * @param {string} words
 * @param {URLSearchParams} entered
 */
export async function showCommand(page, words, entered) {
  const all = await commandDefinitions();
  const definition = all.find((each) => each.words === words);
  if (!definition) return showCommands(page);
  document.title = `${words} · Trestle`;
  const inputs = parametersOf(definition).map((parameter) => input(words, parameter, entered.get(fieldOf(parameter)) ?? ''));
  const answer = el('div', {class: 'answer', 'aria-live': 'polite'});
  const line = el('div');
  const submitButton = el('button', {class: `button ${definition.right === 'look' ? '' : 'main'}`}, t(definition.right === 'look' ? 'show' : 'run'));

  async function run() {
    submitButton.disabled = true;
    answer.setAttribute('aria-busy', 'true');
    try {
      const fields = await values(inputs);
      fill(line, el('p', {class: 'small soft'}, t('on-console')), commandLine(toCommandLine(definition ?? all[0], fields)));
      if (definition && (!(isDangerous(definition, fields) || ownAccountWarningFor(words, fields)) || (await confirmCommand(definition, fields)))) {
        fill(answer, el('p', {class: 'soft'}, t('running')));
        const result = await (fitsIntoUrl(definition, fields) ? query(words, fields) : execute(words, fields));
        fill(answer, ...notesOf(result).map((note) => el('p', {class: 'notice care'}, english(note))), renderResult(result));
        if (!answer.isConnected && definition.right !== 'look') await showInDialog(words, answer);
      }
    } catch (error) {
      const isPreview = error instanceof ApiError && error.isPreview;
      fill(answer, el('div', {class: `notice ${isPreview ? 'rest' : 'stop'}`, role: isPreview ? null : 'alert'},
        el('h2', {class: 'sign'}, t(isPreview ? 'command-preview' : 'command-failed')),
        el('p', {}, explain(error, t(definition?.right === 'look' ? 'load.no-response' : 'change.no-response')))));
    } finally {
      submitButton.disabled = false;
      answer.removeAttribute('aria-busy');
    }
  }

  const group = words.split(' ').slice(0, -1).join(' ');
  const near = all.filter((each) => each !== definition && group.includes(' ') && each.words.startsWith(`${group} `));
  fill(page, el('div', {class: 'sheet wide'},
    el('p', {class: 'small'}, el('a', {href: '#/commands'}, t('commands.all'))),
    el('h1', {tabindex: '-1', dir: 'ltr'}, words), el('p', {class: 'lead'}, english(definition.summary)),
    el('form', {class: 'form', onsubmit: (/** @type {Event} */ event) => { event.preventDefault(); run(); }},
      ...inputs.map((each) => each.field), el('div', {class: 'actions'}, submitButton)),
    answer, line,
    near.length ? el('nav', {class: 'near', 'aria-label': t('commands.related')},
      ...near.map((each) => el('a', {class: 'button little', href: address(each), title: each.summary}, each.words.slice(group.length + 1)))) : null));
  if (definition.right === 'look' && definition.arguments.every((each) => !each.required)) await run();
}

/**
 * Shows the result of a command whose form the user has left meanwhile, because it may contain a secret that is shown only once.
 * @param {string} words
 * @param {HTMLElement} answer
 */
async function showInDialog(words, answer) {
  const [{resultDialog}] = await Promise.all([import('../manage/ui/dialogs.js'), hasText('close') || loadTexts('/admin/manage')]);
  if (!byId('top').hidden) resultDialog(words, answer);
}

/**
 * Returns whether a command may be sent with GET. A URL is logged and remembered, so it never holds a secret or a file.
 * @param {CommandDefinition} definition
 * @param {Record<string, unknown>} fields
 */
const fitsIntoUrl = (definition, fields) =>
  definition.right === 'look' && !parametersOf(definition).some((each) => (isSecret(each) || each.type === 'file') && fieldOf(each) in fields);

/**
 * @typedef {{parameter: Parameter, field: HTMLElement, value: () => Promise<unknown>}} Input
 * @param {Input[]} inputs
 */
async function values(inputs) {
  /** @type {Record<string, unknown>} */
  const fields = {};
  for (const {parameter, value} of inputs) {
    const entered = await value();
    if (entered !== '' && entered !== false && !(Array.isArray(entered) && !entered.length)) fields[fieldOf(parameter)] = entered;
  }
  return fields;
}

/**
 * Creates the input control for a parameter.
 * @param {string} words the command
 * @param {Parameter} parameter
 * @param {string} start
 * @returns {Input}
 */
function input(words, parameter, start) {
  const name = fieldOf(parameter);
  const id = `field-${name}`;
  const {required, type} = parameter;
  const label = el('label', {for: id, dir: 'ltr'}, name, required || type === 'flag' ? null : el('span', {class: 'soft'}, ` (${t('optional')})`));
  /** @param {...import('../../shared/dom.js').Part} parts */
  const field = (...parts) => el('div', {class: 'field'}, ...parts);
  if (type === 'flag') {
    const box = el('input', {id, type: 'checkbox', checked: start === 'true'});
    return {parameter, field: el('div', {class: 'tick'}, box, label), value: async () => box.checked};
  }
  if (parameter.words?.length) {
    // No word is chosen for the operator, because the first one may be the strongest right.
    const choice = el('select', {id, required}, el('option'), ...parameter.words.map((word) => el('option', {selected: word === start}, word)));
    return {parameter, field: field(label, choice), value: async () => choice.value};
  }
  if (isSecret(parameter)) {
    const secret = el('input', {id, required, type: 'password', autocomplete: 'new-password', autocapitalize: 'none', spellcheck: 'false'});
    return {parameter, field: field(label, secret, ...secretHelp(words, secret)), value: async () => secret.value};
  }
  if (type === 'file') {
    const own = el('input', {id, type: 'file'});
    const nodeFileInput = el('input', {type: 'text', 'aria-label': t('file.on-node'), placeholder: t('file.on-node'), value: start, autocomplete: 'off'});
    return {parameter, field: field(label, own, READS_NODE_FILES.test(words) && nodeFileInput), value: async () => (own.files?.[0] ? fileContent(own.files[0]) : nodeFileInput.value.trim())};
  }
  if (parameter.repeated) {
    const lines = el('textarea', {id, required, rows: 3, 'aria-describedby': `${id}-hint`}, start);
    return {parameter, field: field(label, lines, el('span', {class: 'hint', id: `${id}-hint`}, t('one-per-line'))),
      value: async () => lines.value.split('\n').map((line) => line.trim()).filter(Boolean)};
  }
  const text = el('input', {id, required, type: 'text', inputmode: type === 'number' ? 'numeric' : null,
    placeholder: type === 'time' ? '10m' : null, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false', value: start});
  return {parameter, field: field(label, text), value: async () => text.value.trim()};
}

/**
 * Returns the field that repeats a new passphrase, or the button that generates a new secret.
 * @param {string} words the command
 * @param {HTMLInputElement} secret
 */
function secretHelp(words, secret) {
  if (SETS_PASSPHRASE.test(words) && secret.id === 'field-password') {
    const repetition = el('input', {id: 'repetition', type: 'password', autocomplete: 'new-password'});
    requireSame(secret, repetition);
    return [el('label', {for: repetition.id}, t('passphrase.again')), repetition];
  }
  const generate = () => Object.assign(secret, {type: 'text', value: generateSecret()}).select();
  return SETS_SECRET.test(words) ? [el('div', {class: 'actions'}, el('button', {class: 'button little', type: 'button', onclick: generate}, t('password.generate')))] : [];
}
