// Shows the outcome of one step of a connection test.
import {statusBadge} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';

/** @param {{success?: boolean, result?: string}} step `result` is present if the step can be inconclusive */
export function outcomeBadge({success, result}) {
  if (result === 'notVerified') return statusBadge('rest', t('test.not-verified'));
  return success ? statusBadge('well', t('test.passed')) : statusBadge('stop', t('test.failed'));
}
