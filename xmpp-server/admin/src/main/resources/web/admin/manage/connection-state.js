// The state of a call bridge's or a gateway's connection.
import {statusBadge} from '../../shared/components.js';
import {t} from '../../shared/i18n.js';

/** @param {{connectedTo?: string[]}} row */
export const connectionBadge = ({connectedTo}) => (connectedTo ? statusBadge('well', t('bridge.connected')) : statusBadge('rest', t('bridge.not-connected')));
