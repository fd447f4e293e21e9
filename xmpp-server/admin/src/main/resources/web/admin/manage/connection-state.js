// The state of a call bridge's or a gateway's connection, which a node without a quorum does not know.
import {statusBadge} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';
import {isLastKnown} from '../api.js';

/**
 * Returns the rows of a command's result, each with whether its connections are unknown.
 * @template T
 * @param {unknown} result
 * @param {T[]} rows
 */
export const markUnknown = (result, rows) => rows.map((row) => ({...row, isUnknown: isLastKnown(result)}));

/** @param {{connectedTo?: string[], isUnknown?: boolean}} row */
export const connectionBadge = ({connectedTo, isUnknown}) =>
  (connectedTo && !isUnknown ? statusBadge('well', t('bridge.connected')) : statusBadge('rest', t(isUnknown ? 'bridge.unknown' : 'bridge.not-connected')));
