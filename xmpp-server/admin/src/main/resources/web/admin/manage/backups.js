// The page for backups: the schedule with its latest backup, a download, and the check of a file.
import {el} from '../../shared/dom.js';
import {emptyState, english, statusBadge} from '../../shared/components.js';
import {formatNumber, formatSeconds, t} from '../../shared/i18n.js';
import {execute, fileContent} from '../api.js';
import {startDownload} from '../commands/download.js';
import {requireSame} from '../secret-input.js';
import {unknownBadge} from '../unknown.js';
import {confirmAndRun, formDialog} from './ui/dialogs.js';
import {fileField, textField} from './ui/fields.js';
import {button, card, facts, forAdmins, identifier, showPage, time, warnings} from './ui/layout.js';
import {loader} from './ui/loader.js';

/**
 * @typedef {object} Schedule `backup schedule`
 * @property {boolean} scheduled
 * @property {string} [destination]
 * @property {number} [everySeconds]
 * @property {number} [keep]
 * @property {string} [latest] the name of the latest complete backup
 * @property {string} [made]
 * @property {string} [node]
 * @property {string} [next]
 * @property {string} [problem]
 * @property {string} [warning]
 */

const BACKUP_TIMEOUT_MILLIS = 3_600_000;
const MIN_PASSPHRASE_LENGTH = 8;

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const schedule = loader({signal: view.signal, pollMillis: 5000, load: (query) => query('backup schedule'), render});

  /**
   * @param {Schedule} current
   * @param {boolean} isCurrent
   * @returns {import('./ui/layout.js').Part[]}
   */
  function render(current, isCurrent) {
    if (!current.scheduled && !isCurrent) return [el('p', {}, unknownBadge())];
    /** @type {(id: string, label: string, run: () => Promise<unknown>) => HTMLElement} */
    const action = (id, label, run) => Object.assign(button(label, () => run().then(schedule.refresh)), {id});
    const allOptions = el('a', {class: 'button', href: '#/do/backup/schedule/set'}, t('backup.schedule.options'));
    const actions = current.scheduled
      ? [action('schedule', t('backup.run'), runScheduled), allOptions, action('stop', t('backup.stop'), stopSchedule)]
      : [action('schedule', t('backup.schedule.set'), setSchedule), allOptions];
    return [...(current.scheduled ? describe(current) : [emptyState(t('backup.schedule.none'), t('backup.schedule.none.why'))]),
      ...forAdmins(el('div', {class: 'actions'}, ...actions))];
  }

  showPage(view, {title: t('nav.backups'), lead: t('backups.lead'), actions: forAdmins(
    el('a', {class: 'button', href: '#/do/backup/rollback'}, t('backup.rollback')), button(t('backup.check'), check), button(t('backup.download'), download, 'main'))},
  card(t('backup.schedule'), schedule.element));
}

/** @param {Schedule} schedule */
const describe = ({destination = '', everySeconds = 0, keep = 0, latest, made, node, next, problem, warning}) => [
  warnings([problem, warning].filter((each) => each !== undefined)),
  facts([t('backup.latest'), latest ? el('span', {class: `sign ${problem ? 'care' : 'well'}`}, time(made)) : statusBadge('care', t('backup.latest.none'))],
    [t('file'), latest && identifier(`${latest}.bak`)], [t('node'), node], [t('backup.destination'), identifier(destination)],
    [t('backup.interval'), formatSeconds(everySeconds)], [t('backup.keep'), formatNumber(keep)], [t('backup.next'), time(next)])];

/** @param {{messages: string[], missing?: string[]}} result */
const report = ({messages, missing = []}) => [...messages.map((line) => el('p', {class: 'small'}, english(line))), warnings(missing)];

/** A mistyped passphrase would make the backup useless, so it is typed twice. */
function passphraseFields() {
  const attributes = {type: 'password', required: true, autocomplete: 'new-password'};
  const first = textField(t('backup.passphrase'), {...attributes, minlength: MIN_PASSPHRASE_LENGTH}, t('backup.passphrase.hint', {count: MIN_PASSPHRASE_LENGTH}));
  const again = textField(t('passphrase.again'), attributes);
  requireSame(first.input, again.input);
  return {input: first.input, parts: [first.element, again.element]};
}

function download() {
  const passphrase = passphraseFields(), name = `trestle-${new Date().toISOString().slice(0, 19).replace(/\D/g, '')}`;
  return formDialog({title: t('backup.download'), submit: t('backup.download'), success: '', parts: passphrase.parts, isShownOnce: true,
    run: () => execute('backup snapshot', {name, password: passphrase.input.value}, BACKUP_TIMEOUT_MILLIS),
    renderResult: (result) => [startDownload(result), ...report(result)]});
}

function check() {
  const file = fileField(t('file'), {required: true, accept: '.bak'}, t('backup.check.hint'));
  const passphrase = textField(t('backup.passphrase'), {type: 'password', required: true});
  return formDialog({title: t('backup.check'), submit: t('backup.check'), success: '', parts: [file.element, passphrase.element],
    run: async () => execute('backup check', {'backup-file': await fileContent(/** @type {FileList} */ (file.input.files)[0]), password: passphrase.input.value}),
    renderResult: ({usable, result, made, holds, caution, missing = [], lacks = []}) => [
      el('p', {class: `sign ${!usable ? 'stop' : missing.length ? 'care' : 'well'}`, role: 'status'}, english(result)),
      facts([t('time'), time(made)]), el('p', {class: 'small'}, english(holds)), warnings([...(caution ? [caution] : []), ...missing, ...lacks])]});
}

function setSchedule() {
  const destination = textField(t('backup.destination'), {required: true, placeholder: '/var/backups/trestle'}, t('backup.destination.hint'));
  const passphrase = passphraseFields();
  return formDialog({title: t('backup.schedule.set'), submit: t('save'), success: t('saved'), parts: [destination.element, ...passphrase.parts], renderResult: report,
    run: () => execute('backup schedule set', {destination: destination.input.value.trim(), password: passphrase.input.value})});
}

const runScheduled = () => formDialog({title: t('backup.run'), submit: t('backup.run'), success: '', parts: [el('p', {}, t('backup.run.effect'))],
  renderResult: report, run: () => execute('backup schedule run', {}, BACKUP_TIMEOUT_MILLIS)});

const stopSchedule = () => confirmAndRun({title: t('backup.stop'), effect: t('backup.stop.effect'), submit: t('backup.stop'), success: t('saved')}, 'backup schedule off');
