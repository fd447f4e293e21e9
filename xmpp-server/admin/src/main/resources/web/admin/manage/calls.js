// The list of live calls, with their participants and the controls that lock and end them.
import {el} from '../../shared/dom.js';
import {statusBadge} from '../../shared/components.js';
import {formatNumber, t} from '../../shared/i18n.js';
import {qualityAction, qualityBadge} from './call-quality.js';
import {confirmAndRun, detailsDialog, runNow} from './ui/dialogs.js';
import {forAdmins, identifier, time} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';
import {recordTable, rowAction} from './ui/table.js';

/**
 * @typedef {object} Call
 * @property {string} id
 * @property {string} name the name of its space
 * @property {string} space the ID of its space
 * @property {string | null} callId
 * @property {string} bridge
 * @property {boolean} bridgeConnected
 * @property {string} started
 * @property {boolean} locked
 * @property {number} participants
 * @property {import('./call-quality.js').Rating} [quality] absent until a participant has reported
 */

const MAX_RATED_CALLS = 1000;

/** @param {AbortSignal} signal */
export function liveCalls(signal) {
  const list = pagedList({
    signal, limit: 10, pollMillis: 3000, live: true,
    load: async (request, query) => {
      // The calls must stay controllable even if their quality cannot be loaded.
      const [result, reported] = await Promise.all([query('call list'), query('call quality', {only: 'live', limit: MAX_RATED_CALLS}).catch(() => ({calls: []}))]);
      const ratings = new Map(/** @type {Call[]} */ (reported.calls).map((call) => [call.id, call.quality]));
      // The duration is dropped because it would redraw the table at every poll.
      return slice(/** @type {Call[]} */ (result.calls).map((call) => ({...call, durationSeconds: 0, quality: ratings.get(call.id)})), request);
    },
    table: {label: t('calls'), actions, columns: [
      {name: t('space'), cell: (call) => el('bdi', {}, call.name)},
      {name: t('state'), cell: state},
      {name: t('quality'), cell: (call) => qualityBadge(call.quality ?? 'unknown')},
      {name: t('call.bridge'), cell: (call) => identifier(call.bridge)},
      {name: t('since'), cell: (call) => time(call.started)},
      {name: t('call.participants'), number: true, cell: (call) => formatNumber(call.participants)}]},
    empty: () => el('p', {class: 'soft'}, t('calls.none'))});

  /**
   * @param {Call} call
   * @returns {import('./ui/layout.js').Part[]}
   */
  function actions({id, name, space, locked}) {
    return [rowAction('participants', t('call.participants'), name, () => detailsDialog(name, (query) => query('call show', {space}), participants)),
      qualityAction({id, name}), ...forAdmins(
      rowAction('lock', t(locked ? 'call.unlock' : 'call.lock'), name,
        () => runNow(t(locked ? 'call.unlock.done' : 'call.lock.done'), locked ? 'call unlock' : 'call lock', {space}).then(list.refresh)),
      rowAction('end', t('call.end'), name, () => confirmAndRun({title: t('call.end.title', {name}), effect: t('call.end.effect'), submit: t('call.end'),
        success: t('call.end.done')}, 'call end', {space}).then(list.refresh)))];
  }

  return list;
}

/** @param {Call} call */
function state({bridgeConnected, locked}) {
  if (!bridgeConnected) return statusBadge('stop', t('call.no-bridge'));
  return locked ? statusBadge('care', t('call.locked')) : statusBadge('well', t('call.open'));
}

/** @param {{members: {name: string, account: string, owner: boolean}[]}} call */
const participants = ({members}) => [recordTable({label: t('call.participants'), columns: [
  {name: t('name'), cell: (member) => el('bdi', {}, member.name)},
  {name: t('address'), cell: (member) => identifier(member.account)},
  {name: t('role'), cell: (member) => t(member.owner ? 'muc.owner' : 'muc.participant')}]}, members)];
