// Localization. Each text is a whole sentence with named placeholders: {"lost": "{node} is lost"}.

const LANGUAGES = ['en', 'fr', 'zh-Hant', 'ar'];
const RIGHT_TO_LEFT = ['ar'];

/** @type {Record<string, string>} */
let texts = {};
let language = 'en';

/**
 * Returns the user's most preferred supported language.
 * @param {readonly string[]} preferred the browser's language tags: `fr-CA`, `zh-TW`
 */
export function pickLanguage(preferred) {
  for (const each of preferred) {
    const found = LANGUAGES.find((known) => known.split('-')[0] === each.toLowerCase().split('-')[0]);
    if (found) return found;
  }
  return 'en';
}

/**
 * Adds the texts of these directories, of which the last has precedence, and sets the document's language and direction.
 * @param {...string} directories the URL paths that contain `texts`, such as `/guest`
 */
export async function loadTexts(...directories) {
  language = pickLanguage(navigator.languages);
  const loaded = await Promise.all(directories.flatMap((directory) => [...new Set(['en', language])].map((each) => load(directory, each))));
  texts = Object.assign({}, texts, ...loaded);
  document.documentElement.lang = language;
  document.documentElement.dir = RIGHT_TO_LEFT.includes(language) ? 'rtl' : 'ltr';
}

/**
 * @param {string} directory
 * @param {string} languageTag
 * @returns {Promise<Record<string, string>>}
 */
async function load(directory, languageTag) {
  const response = await fetch(`${directory}/texts/${languageTag}.json`);
  return response.ok ? response.json() : {};
}

/**
 * Returns the text for a key, with its placeholders filled in.
 * @param {string} key
 * @param {Record<string, string | number>} [values]
 */
export function t(key, values = {}) {
  const text = texts[key] ?? key;
  return text.replace(/\{(\w+)\}/g, (placeholder, name) => (name in values ? isolate(String(values[name])) : placeholder));
}

/**
 * Returns whether a text exists for the key.
 * @param {string} key
 */
export const hasText = (key) => key in texts;

/**
 * Isolates the direction of a value inside a right-to-left sentence (U+2068, U+2069).
 * @param {string} value
 */
const isolate = (value) => (document.documentElement.dir === 'rtl' ? `\u2068${value}\u2069` : value);

/** Arabic uses Latin digits, to match addresses and commands. */
const locale = () => (language === 'ar' ? 'ar-u-nu-latn' : language);

/**
 * @param {number} value
 * @param {Intl.NumberFormatOptions} [options]
 */
export const formatNumber = (value, options) => new Intl.NumberFormat(locale(), options).format(value);

/**
 * Formats a rate with at most three significant digits and two decimal places.
 * @param {number} value
 */
export function formatRate(value) {
  if (value > 0 && value < 0.01) return `< ${formatNumber(0.01)}`;
  return formatNumber(value, value < 1 ? {maximumFractionDigits: 2} : {maximumSignificantDigits: 3, notation: value >= 10_000 ? 'compact' : 'standard'});
}

/**
 * All times use the 24-hour clock, as the node's log does, and differ only in their precision.
 * @param {string | number | Date} at
 * @param {Intl.DateTimeFormatOptions} [more] the fields besides the hour and the minute
 */
export const formatTimeOfDay = (at, more) => new Intl.DateTimeFormat(locale(), {hour: '2-digit', minute: '2-digit', hourCycle: 'h23', ...more}).format(new Date(at));

/**
 * Formats a timestamp, omitting the date if it is today.
 * @param {string | number | Date} at
 * @param {number | string} [knownDay] a time whose date the reader knows
 */
export function formatTime(at, knownDay = Date.now()) {
  const date = new Date(at);
  const sameDay = date.toDateString() === new Date(knownDay).toDateString();
  return formatTimeOfDay(date, sameDay ? {second: '2-digit'} : {year: 'numeric', month: 'short', day: 'numeric'});
}

/**
 * Formats the time of day with milliseconds and a fixed width, for log lines.
 * @param {string} at
 */
export const formatLogTime = (at) => formatTimeOfDay(at, {second: '2-digit', fractionalSecondDigits: 3});

/** @param {string} at */
export const formatDate = (at) => new Intl.DateTimeFormat(locale(), {dateStyle: 'long'}).format(new Date(at));

const BYTE_UNITS = /** @type {const} */ (['byte', 'kilobyte', 'megabyte', 'gigabyte', 'terabyte']);

/** @param {number} count */
export function formatBytes(count) {
  const size = Math.min(BYTE_UNITS.length - 1, count < 1 ? 0 : Math.floor(Math.log10(count) / 3));
  return formatNumber(count / 1000 ** size, {style: 'unit', unit: BYTE_UNITS[size], unitDisplay: size ? 'short' : 'long', maximumFractionDigits: size ? 1 : 0});
}

const UNITS = /** @type {const} */ ([['day', 86400], ['hour', 3600], ['minute', 60], ['second', 1]]);

/**
 * Formats a duration in its largest unit.
 * @param {number} seconds
 */
export function formatSeconds(seconds) {
  const [unit, size] = UNITS.find(([, least]) => seconds >= least) ?? UNITS[3];
  return formatNumber(Math.floor(seconds / size), {style: 'unit', unit, unitDisplay: 'long'});
}

/**
 * Formats a measured duration with its two largest units, or in milliseconds if it is shorter than a second.
 * @param {number} millis
 */
export function formatMillis(millis) {
  if (millis < 1000) return t('millis', {count: millis});
  const seconds = millis / 1000;
  const [[, size], next] = UNITS.filter(([, least]) => seconds >= least);
  return next && seconds % size >= next[1] ? `${formatSeconds(seconds)} ${formatSeconds(seconds % size)}` : formatSeconds(seconds);
}

/**
 * Formats a list according to the language.
 * @param {string[]} names
 */
export const formatList = (names) => new Intl.ListFormat(locale()).format(names);
