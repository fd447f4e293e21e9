// The page for the active alarms, the test of their notifications, and all recorded incidents.
import {el} from '../../shared/dom.js';
import {english, qualifyCommands, statusBadge} from '../../shared/components.js';
import {formatSeconds, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {timeline} from '../dashboard/timeline.js';
import {outcomeBadge} from './probe-result.js';
import {detailsDialog} from './ui/dialogs.js';
import {button, card, forAdmins, showPage} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {recordTable} from './ui/table.js';

const POLL_MILLIS = 5000;

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const {signal} = view;
  const alarms = loader({signal, pollMillis: POLL_MILLIS, load: (query) => query('xmpp alarms'), render: (result) =>
    [result.alarms.length ? el('ul', {class: 'wrongs'}, ...result.alarms.map(alarmNotice)) : el('p', {}, statusBadge('well', t('alarms.none')))]});
  const incidents = loader({signal, pollMillis: POLL_MILLIS, load: (query) => query('xmpp cluster incidents'), render: (result) => timeline(result.incidents, true)});
  showPage(view, {title: t('nav.incidents'), lead: t('incidents.lead'), actions: forAdmins(button(t('alarms.test'), sendTestAlarm))},
    card(t('alarms'), alarms.element), card(t('incidents.history'), incidents.element));
}

/** @param {import('../api-types.js').Alarm & {activeTimeSeconds: number}} alarm */
const alarmNotice = ({words, cure, activeTimeSeconds}) => el('li', {class: 'notice care'},
  el('h3', {class: 'sign'}, t('alarm.since', {time: formatSeconds(activeTimeSeconds)})), el('p', {}, english(words)),
  el('p', {}, el('b', {}, t('to-do')), ' ', english(qualifyCommands(cure))));

const sendTestAlarm = () => detailsDialog(t('alarms.test'), () => execute('xmpp alarms test'), ({ways}) => [recordTable({label: t('alarms.test'), columns: [
  {name: t('alarms.destination'), cell: (/** @type {{way: string, works: boolean, answer: string}} */ {way}) => english(way)},
  {name: t('result'), cell: ({works}) => outcomeBadge(works)},
  {name: t('details'), cell: ({answer}) => english(answer)}]}, ways)], t('test.not-run'));
