// The page for the records of past calls and their participants, with the export, the retention and the webhook.
import {el} from '../../shared/dom.js';
import {copyableText} from '../../shared/components.js';
import {formatNumber, t} from '../../shared/i18n.js';
import {execute} from '../api.js';
import {startDownload} from '../commands/download.js';
import {detailsDialog, formDialog} from './ui/dialogs.js';
import {checkbox, selectField, textField} from './ui/fields.js';
import {button, card, facts, forAdmins, identifier, showPage, time} from './ui/layout.js';
import {loader} from './ui/loader.js';
import {pagedList, pageOf} from './ui/paged-list.js';
import {rowAction} from './ui/table.js';

/**
 * @typedef {{call: string, name: string, started: string, durationSeconds: number, peakParticipants: number}} CallRecord
 * @typedef {{participantName: string, account: string, joined: string, durationSeconds: number, reason: string}} ParticipantRecord
 */

/** @param {import('./ui/layout.js').View} view */
export function show(view) {
  const {signal} = view;
  /** @type {import('./ui/table.js').TableDefinition<CallRecord>} */
  const table = {label: t('nav.history'), actions: (record) => [participantsAction(record)], columns: [
    {name: t('space'), cell: (record) => el('bdi', {}, record.name)},
    {name: t('calls.started'), cell: (record) => time(record.started)},
    {name: t('history.duration'), number: true, cell: duration},
    {name: t('history.peak'), number: true, cell: (record) => formatNumber(record.peakParticipants)}]};
  const list = pagedList({
    signal, table, params: view.params, pollMillis: 10_000,
    load: async ({offset, limit}, query) => pageOf(await query('call history list', {offset, limit}), 'calls'),
    empty: () => el('p', {class: 'soft'}, t('history.none'))});
  const settings = loader({signal, pollMillis: 10_000, load: (query) => query('call history status'),
    /** @returns {import('./ui/layout.js').Part[]} */
    render: ({retentionDays, webhook, undeliveredEvents}) => [
      facts([t('history.retention'), formatNumber(retentionDays)], [t('history.webhook'), webhook ? identifier(webhook) : t('not-set')],
        [t('history.undelivered'), webhook ? formatNumber(undeliveredEvents) : null]),
      ...forAdmins(el('div', {class: 'actions'},
        button(t('history.retention.change'), () => changeRetention(retentionDays).then(settings.refresh).then(list.refresh), 'little'),
        button(t('history.webhook.set'), () => setWebhook().then(settings.refresh), 'little')))]});

  showPage(view, {title: t('nav.history'), lead: t('history.lead'), actions: forAdmins(button(t('history.export'), exportRecords, 'main'))},
    card('', list.element), card(t('history.settings'), settings.element));
}

/**
 * Shows a duration as hours, minutes and seconds.
 * @param {{durationSeconds: number}} record
 */
const duration = ({durationSeconds: seconds}) => identifier([formatNumber(Math.floor(seconds / 3600)),
  ...[Math.floor(seconds / 60) % 60, seconds % 60].map((part) => formatNumber(part, {minimumIntegerDigits: 2}))].join(':'));

/** @param {CallRecord} record */
function participantsAction({call, name}) {
  /** @type {import('./ui/table.js').TableDefinition<ParticipantRecord>} */
  const table = {label: t('call.participants'), columns: [
    {name: t('name'), cell: ({participantName, account}) => el('div', {}, el('bdi', {}, participantName), el('div', {class: 'detail'}, identifier(account)))},
    {name: t('history.joined'), cell: (record) => time(record.joined)},
    {name: t('history.duration'), number: true, cell: duration},
    {name: t('reason'), cell: (record) => t(`history.reason.${record.reason}`)}]};
  return rowAction(`participants-${call}`, t('call.participants'), name, () => detailsDialog(name, async () => call, (_, signal) => [pagedList({
    signal, table,
    load: async ({offset, limit}, query) => pageOf(await query('call history participants', {call, offset, limit}), 'participants'),
    empty: () => el('p', {class: 'soft'}, t('history.nobody'))}).element]));
}

function exportRecords() {
  const content = selectField(t('history.export.content'), [['calls', t('history.export.call')], ['participants', t('history.export.participant')]]);
  const since = textField(t('history.export.since'), {type: 'date'});
  const until = textField(t('history.export.until'), {type: 'date'});
  const name = () => `${content.input.value}.csv`;
  return formDialog({title: t('history.export'), submit: t('history.export'), success: '', parts: [content.element, since.element, until.element],
    run: () => execute('call history export',
      {name: name(), participants: content.input.value === 'participants', since: since.input.value || undefined, until: until.input.value || undefined}),
    renderResult: (result) => [startDownload(result)]});
}

/** @param {number} current */
function changeRetention(current) {
  const days = textField(t('history.retention'), {required: true, inputmode: 'numeric', value: String(current)}, t('history.retention.hint'));
  const force = checkbox(t('history.retention.force'));
  return formDialog({title: t('history.retention.change'), submit: t('save'), success: t('saved'), parts: [days.element, force.element], force,
    run: () => execute('call history retention', {days: days.input.value.trim(), force: force.input.checked})});
}

function setWebhook() {
  const url = textField('URL', {required: true, type: 'url'});
  return formDialog({title: t('history.webhook.set'), submit: t('save'), success: t('saved'), parts: [url.element], isShownOnce: true,
    run: () => execute('call webhook set', {url: url.input.value.trim()}),
    renderResult: ({secret}) => [el('h3', {}, t('history.webhook.secret')), copyableText(secret)]});
}
