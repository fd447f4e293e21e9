// What the pages show in place of a state that a node without a quorum cannot know.
import {statusBadge} from '../shared/components.js';
import {t} from '../shared/i18n.js';

export const unknownBadge = () => statusBadge('rest', t('unknown.no-quorum'));
