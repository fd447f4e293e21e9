// The list of refused logins or relay requests, with the cause of each.
import {el} from '../../shared/dom.js';
import {english} from '../../shared/components.js';
import {formatNumber, t} from '../../shared/i18n.js';
import {card, identifier, time} from './ui/layout.js';
import {pagedList, slice} from './ui/paged-list.js';

/**
 * @param {string} title
 * @param {string} command
 * @param {AbortSignal} signal
 */
export const refusalsCard = (title, command, signal) => card(title, pagedList({
  signal, limit: 10, pollMillis: 10_000,
  load: async (request, query) => {
    const result = await query(command);
    return slice(/** @type {(import('../api-types.js').Refusal & {address: string})[]} */ (result.refusals), request);
  },
  table: {label: title, columns: [
    {name: t('reason'), cell: (refusal) => english(refusal.detail)},
    {name: t('name'), cell: (refusal) => refusal.username && identifier(refusal.username.replace(/^"|"$/g, ''))},
    {name: t('client-address'), cell: (refusal) => identifier(refusal.address)},
    {name: t('node'), cell: (refusal) => refusal.node},
    {name: t('count'), number: true, cell: (refusal) => formatNumber(refusal.count)},
    {name: t('latest'), cell: (refusal) => time(refusal.last)}]},
  empty: () => el('p', {class: 'soft'}, t('no-entries'))}).element);
