// Imports users from a CSV file. A dry run first shows what each line would do.
import {el, fill} from '../../shared/dom.js';
import {commandLine, emptyState, english, statusBadge} from '../../shared/components.js';
import {formatNumber, t} from '../../shared/i18n.js';
import {ApiError, execute, fileContent, read, readOnly} from '../api.js';
import {checkbox, fileField} from './ui/fields.js';
import {button, card, errorNotice, identifier, showPage} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';

/**
 * @typedef {{line: number, action: 'add' | 'update' | 'unchanged' | 'refuse', jid?: string, reason?: string}} Line
 * @typedef {{success: boolean, added: number, updated: number, unchanged: number, refused: number, errors: {line: number, reason: string}[]}} Report
 * @typedef {Report & {preview: {headingLine: number, addressColumn: number, passwordColumn: number, rows: Line[]}}} DryRun
 */

/** Deriving the keys of 100,000 users takes minutes. */
const IMPORT_TIMEOUT_MILLIS = 3_600_000;
/** The node's limit for a request, less room for the other fields. */
const MAX_UPLOAD_BYTES = (4 << 20) - 1024;
const PROGRESS_MILLIS = 1000;
const STATUS_ICONS = /** @type {const} */ ({add: 'well', update: 'care', unchanged: 'rest', refuse: 'stop'});

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const header = {title: t('import.title'), lead: t('import.lead'), actions: [el('a', {class: 'button', href: '#/users'}, t('import.back'))]};
  if (readOnly) return showPage(view, header, emptyState(t('import.read-only')));
  const file = fileField(t('import.file'), {accept: '.csv,.tsv,.txt,text/csv,text/plain', onchange: preview}, t('import.file.hint'));
  const passwords = checkbox(t('import.passwords'));
  passwords.input.addEventListener('change', preview);
  const form = el('fieldset', {class: 'form'}, file.element, passwords.element);
  const output = el('div', {class: 'stack', tabindex: '-1'});
  /** The number of the latest preview. The responses to earlier ones are ignored. */
  let latest = 0;

  async function preview() {
    const request = ++latest;
    const chosen = file.input.files?.[0];
    if (!chosen) return fill(output);
    fill(output, el('p', {class: 'soft', role: 'status'}, t('loading')));
    const command = passwords.input.checked ? 'xmpp user import-passwords' : 'xmpp user import';
    try {
      // The import sends the content that was previewed, even if the file changes in the meantime.
      const fields = {'csv-file': chosen.size > MAX_UPLOAD_BYTES ? '' : await fileContent(chosen)};
      if (!fields['csv-file'] || new Blob([JSON.stringify(fields)]).size > MAX_UPLOAD_BYTES) {
        if (request === latest) fill(output, el('div', {class: 'notice stop', role: 'alert'}, el('p', {}, t('import.too-large')), commandLine('xmpp user import FILE')));
        return;
      }
      /** @type {DryRun} */
      const dryRun = await execute(command, {...fields, 'dry-run': true});
      if (request === latest) fill(output, renderPreview(dryRun, view.signal, () => run(command, fields, dryRun)));
    } catch (error) {
      if (request === latest) fill(output, errorNotice(t(error instanceof ApiError && error.status === 400 ? 'import.unusable' : 'command-failed'), error, t('load.no-response')));
    }
  }

  /**
   * @param {string} command
   * @param {Record<string, unknown>} fields
   * @param {Report} expected
   */
  async function run(command, fields, expected) {
    form.disabled = true;
    const progress = el('progress', {'aria-label': t('import.running')});
    fill(output, card(t('import.running'), progress, el('p', {class: 'soft small'}, t('import.running.why'))));
    output.focus();
    const before = await countUsers().catch(() => null);
    // The node would wait for a quorum, and refuse the import only after its timeout.
    if (before?.lastKnown) {
      form.disabled = false;
      return fill(output, el('div', {class: 'notice stop', role: 'alert'}, el('p', {}, t('import.no-quorum'))), el('div', {class: 'actions'}, button(t('retry'), preview)));
    }
    const stop = expected.updated || !before ? () => {} : trackProgress(progress, before.data, expected.added, view.signal);
    try {
      /** @type {Report} */
      const report = await execute(command, fields, IMPORT_TIMEOUT_MILLIS);
      fill(output, el('div', {class: `notice ${report.success ? 'well' : 'care'}`, role: 'status'},
        el('h2', {class: 'sign'}, t(report.success ? 'import.done' : 'import.partial')), counts(report),
        el('ul', {}, ...report.errors.map(({line, reason}) => el('li', {}, el('b', {}, t('import.line.number', {number: line})), english(reason)))),
        el('p', {}, el('a', {href: '#/users'}, t('import.back')))));
    } catch (error) {
      fill(output, errorNotice(t('command-failed'), error, t('change.no-response')), el('p', {}, t('import.repeat')));
    }
    stop();
    file.input.value = '';
    form.disabled = false;
  }

  showPage(view, header, card('', form), output);
}

const countUsers = () => read(async (query) => Number((await query('xmpp user list', {limit: 1})).total));

/**
 * Advances the progress bar as the number of users grows. Returns the function that stops it.
 * @param {HTMLProgressElement} progress
 * @param {number} before the number of users before the import
 * @param {number} expected the number of new users
 * @param {AbortSignal} signal
 */
function trackProgress(progress, before, expected, signal) {
  const timer = setInterval(async () => {
    const done = signal.aborted ? NaN : (await countUsers().then(({data}) => data, () => NaN) - before) / expected;
    if (done >= 0) progress.value = done;
  }, PROGRESS_MILLIS);
  return () => clearInterval(timer);
}

/** @param {Report} report */
const counts = (report) => el('dl', {class: 'busy'},
  .../** @type {const} */ ([['add', report.added], ['update', report.updated], ['unchanged', report.unchanged], ['refuse', report.refused]])
    .map(([action, count]) => el('div', {}, el('dt', {}, t(`import.${action}.count`)), el('dd', {}, formatNumber(count)))));

/**
 * @param {DryRun} dryRun
 * @param {AbortSignal} signal
 * @param {() => unknown} start
 */
function renderPreview(dryRun, signal, start) {
  const {rows, headingLine, addressColumn, passwordColumn} = dryRun.preview;
  const changes = dryRun.added + dryRun.updated;
  const list = pagedList({
    signal, limit: 10,
    filters: [{name: 'action', label: t('import.filter'), options: [['', t('import.all')],
      ...Object.keys(STATUS_ICONS).map((action) => /** @type {[string, string]} */ ([action, t(`import.${action}`)]))]}],
    load: (request) => slice(rows.filter((row) => !request.filters.action || row.action === request.filters.action), request),
    table: {label: t('import.preview'), columns: [
      {name: t('import.line'), cell: (row) => t('import.line.number', {number: row.line})},
      {name: t('address'), cell: (row) => row.jid && identifier(row.jid)},
      {name: t('result'), cell: (row) => statusBadge(STATUS_ICONS[row.action], t(`import.${row.action}`))},
      {name: t('reason'), cell: (row) => row.reason && english(row.reason)}]},
    empty: () => null});
  return card(t('import.preview'),
    el('p', {class: 'soft', role: 'status'}, t('import.columns', {address: addressColumn, password: passwordColumn}), ' ',
      headingLine ? t('import.heading', {number: headingLine}) : t('import.no-heading')),
    counts(dryRun),
    changes ? el('div', {class: 'actions'}, button(t('import.start', {count: formatNumber(changes)}), start, 'main'),
      dryRun.refused > 0 && el('span', {class: 'sign care small'}, t('import.skips')))
      : el('p', {class: 'sign rest'}, t('import.nothing')),
    list.element);
}
