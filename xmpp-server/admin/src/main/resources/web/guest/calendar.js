// Writes a calendar file with one event (RFC 5545). Nothing here touches the page.

const MAX_LINE_BYTES = 75;

/** @param {string} text */
const escapeText = (text) => text.replace(/[\\;,]/g, '\\$&').replace(/\r?\n/g, '\\n').replace(/\p{Cc}/gu, ' ');

/** @param {Date} time */
const utc = (time) => time.toISOString().replace(/[-:]|\.\d+/g, '');

/**
 * Folds a line between characters (RFC 5545 3.1).
 * @param {string} line
 */
function fold(line) {
  let folded = '', bytes = 0;
  for (const character of line) {
    const size = new TextEncoder().encode(character).length;
    if (bytes + size > MAX_LINE_BYTES) [folded, bytes] = [`${folded}\r\n `, 1];
    folded += character;
    bytes += size;
  }
  return folded;
}

/** @param {{title: string, description: string, link: string, start: Date, minutes: number}} event */
export const calendarFile = ({title, description, link, start, minutes}) => [
  'BEGIN:VCALENDAR', 'VERSION:2.0', 'PRODID:-//Trestle//Call invitation//EN', 'BEGIN:VEVENT',
  `UID:${crypto.randomUUID()}`, `DTSTAMP:${utc(new Date())}`, `DTSTART:${utc(start)}`, `DTEND:${utc(new Date(start.getTime() + minutes * 60_000))}`,
  `SUMMARY:${escapeText(title)}`, `DESCRIPTION:${escapeText(description)}`, `LOCATION:${escapeText(link)}`, `URL:${new URL(link).href}`,
  'END:VEVENT', 'END:VCALENDAR'].map((line) => `${fold(line)}\r\n`).join('');
