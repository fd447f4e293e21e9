// The diagnostics page: shows whether the services work and, if not, the root cause and its remedy.
import {el, fill} from '../shared/dom.js';
import {commandLine, english, qualifyCommands, statusBadge} from '../shared/components.js';
import {formatList, formatTime, t} from '../shared/i18n.js';
import {explain, query} from './api.js';
import {commandDefinitions} from './commands/definitions.js';
import {formOf, suggestedCommands} from './commands/suggestions.js';
import {isServing} from './dashboard/verdict.js';

/**
 * @typedef {'verified' | 'notVerified' | 'failed'} Result
 * @typedef {{layer: string, stops: string[], words: string, cure: string, result: Result}} Finding
 * @typedef {{question: string, result: Result, because?: Finding}} Answer
 * @typedef {{result: Result, answers: Answer[], findings: Finding[], checks: Finding[], advice: {words: string, cure: string}[]}} Report `xmpp doctor`
 */

/**
 * @param {HTMLElement} page
 * @param {AbortSignal} signal
 */
export async function showDoctor(page, signal) {
  document.title = `${t('doctor')} · Trestle`;
  const answer = el('div', {class: 'whole', 'aria-live': 'polite'});
  const retryButton = el('button', {class: 'button main', id: 'again', onclick: runChecks}, t('doctor.again'));
  const timestamp = el('span', {class: 'small soft'});
  fill(page, el('div', {class: 'sheet wide'}, answer, el('div', {class: 'actions'}, retryButton, timestamp)));
  await runChecks();

  async function runChecks() {
    retryButton.disabled = true;
    answer.setAttribute('aria-busy', 'true');
    fill(timestamp, t('doctor.running'));
    if (!answer.childElementCount) fill(answer, el('h1', {class: 'headline rest', tabindex: '-1'}, t('doctor.running')));
    try {
      const [report, definitions, status] = await Promise.all([/** @type {Promise<Report>} */ (query('xmpp doctor')), commandDefinitions().catch(() => []),
        query('xmpp cluster status')]);
      if (!signal.aborted) fill(answer, ...verdict(report, definitions, isServing({status})));
    } catch (error) {
      if (!signal.aborted) {
        fill(answer, el('h1', {class: 'headline stop', tabindex: '-1'}, t('doctor.unavailable')), el('p', {class: 'lead'}, explain(error)));
      }
    } finally {
      fill(timestamp, t('as-of', {time: formatTime(Date.now())}));
      answer.removeAttribute('aria-busy');
      retryButton.disabled = false;
    }
  }
}

/**
 * @param {Report} report
 * @param {import('./commands/definitions.js').CommandDefinition[]} definitions
 * @param {boolean} hasQuorum
 */
function verdict({result, answers, findings, checks, advice}, definitions, hasQuorum) {
  const unverified = checks.filter((check) => check.result === 'notVerified');
  const verified = checks.filter((check) => check.result === 'verified');
  const state = {failed: 'stop', notVerified: 'rest', verified: findings.length ? 'care' : 'well'}[result], summary = `doctor.${hasQuorum ? state : 'alone'}`;
  return [
    el('h1', {class: `headline ${state}`, tabindex: '-1'}, t(summary, {count: findings.length})),
    el('p', {class: 'lead'}, t(`${summary}.lead`)),
    el('ul', {class: 'questions'}, ...answers.map((answer) => el('li', {}, t(`doctor.${answer.question}`), ' ', badge(answer)))),
    findings.length + unverified.length
      ? el('ol', {class: 'wrongs'}, ...[...findings, ...unverified].map((finding, i) => findingNotice(finding, i === 0, definitions))) : null,
    advice.length ? el('section', {class: 'notice rest'}, el('h2', {class: 'sign'}, t('doctor.advice')),
      ...advice.map(({words, cure}) => el('p', {}, el('b', {}, english(words)), el('br'), english(qualifyCommands(cure))))) : null,
    verified.length ? el('details', {}, el('summary', {}, t('doctor.verified', {count: verified.length})),
      ...verified.map((check) => el('p', {class: 'small'}, english(check.words)))) : null];
}

/** @param {Answer} answer */
function badge({result, because}) {
  if (result === 'verified') return statusBadge('well', t('yes'));
  if (result === 'failed') return statusBadge('stop', t('no'));
  return statusBadge('rest', t(because ? 'not-verified' : 'doctor.unused'));
}

/**
 * @param {Finding} finding
 * @param {boolean} first
 * @param {import('./commands/definitions.js').CommandDefinition[]} definitions
 */
export function findingNotice({layer, stops, words, cure, result}, first, definitions) {
  const [advice, ...lines] = cure.split('\n');
  const isUnverified = result === 'notVerified';
  const heading = isUnverified ? 'doctor.unknown' : first && stops.length ? 'doctor.cause' : 'doctor.also';
  return el('li', {class: `notice ${isUnverified ? 'rest' : stops.length ? 'stop' : 'care'}`},
    el('h2', {class: 'sign'}, t(heading, {layer: t(`layer.${layer}`)})),
    el('p', {}, english(words)),
    advice && el('p', {}, el('b', {}, t('to-do')), ' ', english(qualifyCommands(advice))),
    lines.length ? el('pre', {class: 'zone', dir: 'ltr', tabindex: '0'}, lines.join('\n')) : null,
    ...suggestedCommands(advice).map((text) => suggestedCommand(text, definitions)),
    stops.length ? el('p', {class: 'small'}, t('doctor.stops', {what: formatList(stops.map((each) => t(`purpose.${each}`)))})) : null);
}

/**
 * Shows a command to copy. A console command also gets a link to its prefilled form.
 * @param {string} text
 * @param {import('./commands/definitions.js').CommandDefinition[]} definitions
 */
function suggestedCommand(text, definitions) {
  const form = formOf(text, definitions);
  return form ? el('div', {class: 'todo'}, commandLine(text), el('a', {class: 'button little', href: form.href}, t('doctor.open'))) : commandLine(text);
}
