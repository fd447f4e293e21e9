// Shows the outcomes of connection tests.
import {el} from '../../shared/dom.js';
import {statusBadge} from '../../shared/components.js';
import {formatList, t} from '../../shared/i18n.js';

/** @param {boolean} passed */
export const outcomeBadge = (passed) => (passed ? statusBadge('well', t('test.passed')) : statusBadge('stop', t('test.failed')));

/**
 * Shows the result of a whole test. A test is not verified if it could not run everywhere, even if every step passed.
 * @param {{result: 'verified' | 'notVerified' | 'failed', silentNodes?: string[]}} test
 */
export const overallResult = ({result, silentNodes = []}) => el('div', {role: 'status'},
  result === 'notVerified' ? statusBadge('care', t('test.not-verified')) : outcomeBadge(result === 'verified'),
  silentNodes.length > 0 && el('p', {class: 'small'}, t('test.no-response', {nodes: formatList(silentNodes)})));
